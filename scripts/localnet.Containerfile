# Stands in for the image subtensor-localnet. `make image` builds it from target/dist/image.
FROM scratch
COPY bin /bin
COPY licenses /licenses
COPY --chown=65532:65532 data /data
USER 65532:65532
ENV PATH=/bin TAONET_HOME=/data
EXPOSE 9944 9945
ENTRYPOINT ["taonet", "localnet", "--insecure"]
CMD ["True"]
