# docker build -f packaging/Dockerfile -t kalamdb .
# docker run -p 127.0.0.1:8080:8080 -v kalamdb:/var/lib/kalamdb -e KALAMDB_ROOT_PASSWORD=... kalamdb
FROM debian:12 AS build
# Debian 12's compiler, CMake and Node are too old. The compiler has to use Debian's libraries, and must not
# write its own directory into the programs.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY --from=node:26-bookworm-slim /usr/local /usr/local
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates \
    && micromamba create -y -p /opt/tools -c conda-forge gxx=16 cmake=4.4 \
    && sed -i 's|-rpath /opt/tools/lib ||' /opt/tools/lib/gcc/*/*/conda.specs \
    && for tool in gcc g++; do printf '#!/bin/sh\nexec /opt/tools/bin/%s --sysroot=/ "$@"\n' $tool >/usr/local/bin/$tool; done \
    && chmod +x /usr/local/bin/gcc /usr/local/bin/g++ && ln -s /opt/tools/bin/cmake /usr/local/bin/
COPY . /kalamdb
RUN CC=gcc CXX=g++ /kalamdb/scripts/package.sh /packages

FROM debian:12-slim
COPY --from=build /packages/*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/*.deb ca-certificates libcurl4 libstemmer0d tzdata \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/* \
    && install -d -m 700 -o kalamdb /var/lib/kalamdb /var/log/kalamdb
USER kalamdb
VOLUME /var/lib/kalamdb
EXPOSE 8080
# Name the origins of your pages in the place of *.
ENV KALAMDB_SERVER_HOST=0.0.0.0 KALAMDB_LOG_TO_CONSOLE=true KALAMDB_SECURITY_CORS_ALLOWED_ORIGINS=*
ENTRYPOINT ["/usr/lib/kalamdb/kalamdb-server", "/etc/kalamdb/server.toml"]
