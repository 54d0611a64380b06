#!/usr/bin/env python3
"""Completes the list of components (SBOM) that Maven has written, so that a scanner sees all code of a package.

Usage: sbom.py program SBOM LIB JDK_RELEASE ARCH
       sbom.py image SBOM PACKAGES
Prints the new list. "program" removes the jars that are not in the directory LIB, and adds the libraries inside the other jars and the
Java runtime, which the file "release" of its JDK describes. "image" adds the Debian packages that packaging/image/files has listed.
"""
import json
import pathlib
import re
import sys
import urllib.parse
import uuid
import zipfile

# Ratis has renamed the packages of these libraries. They have no pom.properties, so only its list of dependencies has their versions.
RATIS_SHADED = re.compile(r" (io\.grpc|io\.perfmark|com\.google\.protobuf):([\w.-]+):\w+:(\S+)")

# The Prometheus client has the version of Protocol Buffers in the name of the shaded package.
PROMETHEUS_SHADED = re.compile(r"io/prometheus/metrics/shaded/com_google_protobuf_(\d+)_(\d+)_(\d+)/")

# Other libraries without pom.properties inside a jar: the version of the jar that was checked, the source of the versions, and the
# libraries. A Java library is "maven:group:name:version". A native library is "generic:vendor:product:version", with the names of its CPE.
UNDECLARED = {
    "AmazonCorrettoCryptoProvider": ("2.5.0", "version.properties in the jar", ["generic:amazon:aws_libcrypto:1.47.0"]),
    "armeria": ("1.43.1", "the relocations in dependencies.toml of its source code", [
        "maven:com.github.ben-manes.caffeine:caffeine:2.9.3",
        "maven:com.google.guava:guava:33.7.2-jre",
        "maven:com.spotify:completable-futures:0.3.6",
        "maven:it.unimi.dsi:fastutil:8.5.19",
        "maven:org.bouncycastle:bcpkix-jdk18on:1.86",
        "maven:org.bouncycastle:bcprov-jdk18on:1.86",
        "maven:org.bouncycastle:bcutil-jdk18on:1.86",
        "maven:org.jctools:jctools-core:4.0.7",
        "maven:org.reflections:reflections:0.9.12",
    ]),
    "byte-buddy": ("1.18.3", "the POM of byte-buddy-parent", ["maven:org.ow2.asm:asm:9.9.1", "maven:org.ow2.asm:asm-commons:9.9.1"]),
    "jackson-core": ("2.23.1", "pom.xml in the jar", ["maven:ch.randelshofer:fastdoubleparser:2.0.1"]),
    "netty-tcnative-boringssl-static": ("2.0.86.Final", "the manifest of the jar for Linux", ["generic:apache:portable_runtime:1.7.6"]),
    "ratis-thirdparty-misc": ("1.1.0", "the strings in its native library tcnative", ["generic:apache:portable_runtime:1.7.5"]),
    "rocksdbjni": ("11.14.0", "the strings in its native library", [
        "generic:bzip:bzip2:1.0.8",
        "generic:facebook:zstandard:1.5.7",
        "generic:lz4_project:lz4:1.10.0",
        "generic:zlib:zlib:1.4",
    ]),
    "zstd-jni": ("1.5.7-29", "the first part of its version", ["generic:facebook:zstandard:1.5.7"]),
}


def purl(path, version, **qualifiers):
    query = urllib.parse.urlencode(sorted(qualifiers.items()), quote_via=urllib.parse.quote)
    return f"pkg:{path}@{urllib.parse.quote(version)}" + (f"?{query}" if query else "")


def cpe(vendor, product, version):
    return f"cpe:2.3:a:{vendor}:{product}:{version}:*:*:*:*:*:*:*"


def read_properties(text):
    pairs = (line.partition("=") for line in text.splitlines())
    return {name: value.strip('"') for name, _, value in pairs}


def add(sbom, parent, component):
    """Adds a component, unless the list has it, and records that the parent contains it."""
    reference = component.setdefault("bom-ref", component.get("purl"))
    if all(each["bom-ref"] != reference for each in sbom["components"]):
        sbom["components"].append(component)
        sbom["dependencies"].append({"ref": reference, "dependsOn": []})
    children = next(each for each in sbom["dependencies"] if each["ref"] == parent["bom-ref"]).setdefault("dependsOn", [])
    if reference not in children:
        children.append(reference)


def jar_name(component):
    classifier = re.search(r"[?&]classifier=([^&]+)", component["purl"])
    return f"{component['name']}-{component['version']}{'-' + classifier[1] if classifier else ''}.jar"


def remove_missing_jars(sbom, lib):
    missing = {each["bom-ref"] for each in sbom["components"] if not (lib / jar_name(each)).exists()}
    sbom["components"] = [each for each in sbom["components"] if each["bom-ref"] not in missing]
    sbom["dependencies"] = [each for each in sbom["dependencies"] if each["ref"] not in missing]
    for each in sbom["dependencies"]:
        each["dependsOn"] = [child for child in each.get("dependsOn", []) if child not in missing]
    listed = {jar_name(each) for each in [sbom["metadata"]["component"], *sbom["components"]]}
    unlisted = sorted(jar.name for jar in lib.glob("*.jar") if jar.name not in listed)
    if unlisted:
        sys.exit(f"packaging/sbom.py: the SBOM does not list {', '.join(unlisted)}; check the scope of the dependency")


def undeclared_libraries(component):
    if component["name"] not in UNDECLARED:
        return []
    version, source, libraries = UNDECLARED[component["name"]]
    if version != component["version"]:
        sys.exit(f"packaging/sbom.py: UNDECLARED describes {component['name']} {version}, but the package has {component['version']}; "
                 f"update the entry from {source}")
    return [tuple(each.split(":")) for each in libraries]


def libraries_inside(component, jar, components):
    """Returns package type, group, name and version of the other libraries in a jar."""
    found = set()
    with zipfile.ZipFile(jar) as archive:
        has_shaded_code = any("/shaded/" in name for name in archive.namelist())
        for name in archive.namelist():
            if re.fullmatch(r"META-INF/maven/.+/pom\.properties", name):
                pom = read_properties(archive.read(name).decode("latin-1"))
                found.add((pom["groupId"], pom["artifactId"], pom["version"]))
            elif protobuf := PROMETHEUS_SHADED.match(name):
                found.add(("com.google.protobuf", "protobuf-java", ".".join(protobuf.groups())))
        if component["name"] == "ratis-thirdparty-misc":
            found.update(RATIS_SHADED.findall(archive.read("META-INF/DEPENDENCIES").decode()))
    if component["name"] == "mailraft-patched-ratis":
        version = next(each["version"] for each in components if each["name"] == "ratis-common")
        found.update(("org.apache.ratis", name, version) for name in ("ratis-server", "ratis-grpc"))
    libraries = [("maven", *each) for each in found if each[1] != component["name"]] + undeclared_libraries(component)
    if has_shaded_code and not libraries:
        sys.exit(f"packaging/sbom.py: {jar.name} contains unknown shaded libraries; add them to UNDECLARED")
    return sorted(libraries)


def complete_program(sbom, lib, release, arch):
    lib = pathlib.Path(lib)
    remove_missing_jars(sbom, lib)
    jars = list(sbom["components"])
    for jar in jars:
        for package_type, group, name, version in libraries_inside(jar, lib / jar_name(jar), jars):
            path = f"{package_type}/{group}/{name}"
            if package_type == "maven":
                identifiers = {"purl": purl(path, version, type="jar")}
            else:
                identifiers = {"purl": purl(path, version), "cpe": cpe(group, name, version)}
            add(sbom, jar, {"type": "library", "group": group, "name": name, "version": version,
                            "description": f"inside {jar_name(jar)}", **identifiers})
    jdk = read_properties(pathlib.Path(release).read_text(encoding="utf-8"))
    version = jdk["JAVA_VERSION"]
    # Vulnerabilities of all builds of OpenJDK are published under the name of Oracle.
    add(sbom, sbom["metadata"]["component"], {
        "type": "application", "name": "openjdk", "version": version, "supplier": {"name": jdk["IMPLEMENTOR"]},
        "description": f"Java runtime: modules of the JDK {jdk['JAVA_RUNTIME_VERSION']} for {arch}",
        "licenses": [{"expression": "GPL-2.0-only WITH Classpath-exception-2.0"}],
        "purl": purl("generic/oracle/openjdk", version), "cpe": cpe("oracle", "openjdk", version)})


def complete_image(sbom, packages):
    image = sbom["metadata"]["component"]
    for line in sorted(set(pathlib.Path(packages).read_text(encoding="utf-8").splitlines())):
        system, release, name, version, arch, source, source_version = line.split()
        add(sbom, image, {"type": "operating-system", "bom-ref": f"{system}-{release}", "name": system, "version": release})
        # Debian publishes vulnerabilities under the name of the source package.
        address = purl(f"deb/{system}/{urllib.parse.quote(name)}", version,
                       arch=arch, distro=f"{system}-{release}", upstream=f"{source}@{source_version}")
        add(sbom, image, {"type": "library", "name": name, "version": version, "purl": address,
                          "description": "some files of this package"})


def main(arguments):
    complete = {("program", 5): complete_program, ("image", 3): complete_image}.get((next(iter(arguments), ""), len(arguments)))
    if complete is None:
        sys.exit(__doc__)
    sbom = json.loads(pathlib.Path(arguments[1]).read_text(encoding="utf-8"))
    complete(sbom, *arguments[2:])
    # Different lists must have different numbers.
    sbom["serialNumber"] = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(sbom)).urn
    print(json.dumps(sbom, indent=2))


if __name__ == "__main__":
    main(sys.argv[1:])
