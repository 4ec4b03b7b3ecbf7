# Stands in for the image subtensor-localnet. `make image` builds it from target/dist/image.
# Like the original it runs as root, because only root can write to a folder that an engine creates for a mount.
FROM scratch
ADD localnet.tar /
COPY bin /bin
COPY licenses /licenses
COPY --chown=65532:65532 data /data
ENV PATH=/usr/local/bin:/bin
EXPOSE 9944 9945 9946
HEALTHCHECK --interval=2s --timeout=3s --start-period=90s --retries=6 CMD ["/scripts/localnet_healthcheck.sh"]
ENTRYPOINT ["/scripts/localnet.sh"]
CMD ["True"]
