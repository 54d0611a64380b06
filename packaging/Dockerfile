# The system in which packaging/in-container builds, with a copy of the source tree. This is not the image of Mailraft.
FROM debian:12
# The image of Mailraft gets its C libraries from this system, so they must have all security updates.
RUN apt-get -q update && apt-get -q upgrade -y && \
  apt-get -q install -y --no-install-recommends binutils ca-certificates git maven python3 rpm unzip zip
COPY --from=eclipse-temurin:25-jdk /opt/java/openjdk /opt/java/openjdk
ENV JAVA_HOME=/opt/java/openjdk LANG=C.UTF-8
# Debian's Maven is too old for the build.
COPY packaging/install-maven /usr/local/sbin/
RUN install-maven
WORKDIR /src
COPY . .
