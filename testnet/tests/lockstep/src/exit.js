// How the commands end.

/** @param {() => Promise<number>} main gives the exit code. After an error, the code is 2. */
export async function exitWith(main) {
  process.exitCode = await main().catch((error) => {
    console.error(`lockstep: ${process.env.DEBUG ? error.stack : error.message}`);
    return 2;
  });
}
