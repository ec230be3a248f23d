# Builds the same images as deploy/image, but with Docker:
#     deploy/package && docker build -f deploy/Dockerfile --target tocsin-edge -t tocsin-edge .
FROM debian:12-slim AS installed
COPY build/packages/*.deb /packages/
COPY deploy/lib/image_root /
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates tzdata /packages/*.deb
RUN /image_root tocsin-edge /edge && /image_root tocsin-global /global

FROM scratch AS tocsin-edge
COPY --from=installed /edge /
COPY --from=installed --chown=65532:65532 /edge/var/lib/tocsin-edge /var/lib/tocsin-edge
USER 65532:65532
EXPOSE 9093 9094 9094/udp
VOLUME /var/lib/tocsin-edge
ENTRYPOINT ["/usr/bin/tocsin-edge"]
CMD ["--config.file=/etc/tocsin/alertmanager.yml", "--storage.path=/var/lib/tocsin-edge"]

FROM scratch AS tocsin-global
COPY --from=installed /global /
COPY --from=installed --chown=65532:65532 /global/var/lib/tocsin-global /var/lib/tocsin-global
USER 65532:65532
EXPOSE 9193 9194 9194/udp 9195
VOLUME /var/lib/tocsin-global
ENTRYPOINT ["/usr/bin/tocsin-global"]
CMD ["--config.file=/etc/tocsin/global.yml", "--storage.path=/var/lib/tocsin-global"]
