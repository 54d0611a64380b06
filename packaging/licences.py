#!/usr/bin/env python3
"""Collects the licences of all bundled libraries.

Usage: licences.py SBOM LIB SPDX_JAR NOTICE OUTPUT
Writes the list OUTPUT/THIRD-PARTY for the jars in the directory LIB, and the texts into OUTPUT/licences: the licence and notice files
of each jar, and the standard texts from SPDX_JAR. OUTPUT/NOTICE gets the file NOTICE of Mailraft and the notices of all libraries.
Fails if a library has no text, no accepted licence, or no required copyright notice.
"""
import json
import pathlib
import re
import sys
import textwrap
import zipfile

# Licences under which a library may be bundled. If a library offers several, the first one of this list is used.
ACCEPTED = ["Apache-2.0", "MIT-0", "CC0-1.0", "MIT", "BSD-2-Clause", "BSD-3-Clause", "EPL-2.0", "MPL-2.0"]

# The standard text of these licences is not sufficient, because it lacks the copyright holder.
NEED_HOLDER = {"MIT", "BSD-2-Clause", "BSD-3-Clause"}

# These licences require that recipients learn where the source code is.
NEED_SOURCE = {"EPL-2.0", "MPL-2.0"}

# SPDX identifiers of licences that a pom.xml only names.
IDENTIFIERS = {
    "Apache License Version 2.0": "Apache-2.0",
    "Bouncy Castle Licence": "MIT",
    "Go License": "BSD-3-Clause",
    "The (New) BSD License": "BSD-3-Clause",
}

# The pom.xml of these libraries lists licences of different parts, not alternatives.
MAIN_LICENCES = {"angus-mail": "EPL-2.0", "jakarta.mail-api": "EPL-2.0"}

# Copyright holders of libraries whose jar has no licence file.
HOLDERS = {
    "animal-sniffer-annotations": "2008 Kohsuke Kawaguchi and codehaus.org",
    "asm": "2000-2011 INRIA, France Telecom",
    "jmustache": "2010 Michael Bayne",
    "protobuf-jackson": "Choko",
    "protobuf-java": "2008 Google Inc.",
    "protobuf-java-util": "2008 Google Inc.",
    "re2j": "2009 The Go Authors",
    "zstd-jni": "2015 Luben Karavelov",
}

# Projects that have a NOTICE file in their source code, but in none of their jars. The first value matches "group:name" of the jars.
# Then follow the project, its copyright holder, and the other works that its NOTICE attributes, as far as they are in these jars.
ATTRIBUTIONS = [
    (r"com\.linecorp\.armeria:.*", "Armeria (https://armeria.dev)", "2015 LINE Corporation",
     "Bouncy Castle, Brave (Zipkin.io), Caffeine (Ben Manes), completable-futures (Spotify), Eureka (Netflix), "
     "fastutil (Sebastiano Vigna), Finagle and Twitter Commons (Twitter), GraphiQL, gRPC and Guava (Google), Helidon (Oracle), "
     "JCTools (Nitsan Wakart), json-minify (Kyle Simpson), Logback (QOS.ch), Netty, OkHttp (Square), Reflections (ronmamo), RxJava, "
     "Spring Boot (Pivotal)"),
    (r"io\.grpc:.*|.*:ratis-thirdparty-misc", "gRPC (https://grpc.io)", "2014 The gRPC Authors", "OkHttp (Square)"),
    (r"io\.netty:.*|.*:ratis-thirdparty-misc", "Netty (https://netty.io)", "2014 The Netty Project",
     "JSR-166 (its expert group, Doug Lea, Jason T. Greene), Base64 (Robert Harder), Webbit, SLF4J, Apache Harmony and Apache Commons Lang "
     "(The Apache Software Foundation), jbzip2 (Matthew J. Francis), libdivsufsort (Yuta Mori), JCTools (Nitsan Wakart), jfastlz "
     "(William Kinney), Protocol Buffers (Google), HPACK (Twitter, Cory Benfield, Tatsuhiro Tsujikawa)"),
    (r"io\.perfmark:.*|.*:ratis-thirdparty-misc", "PerfMark (https://perfmark.io)", "2019 Google LLC", None),
    (r"io\.prometheus:.*", "Prometheus client for Java (https://prometheus.io)", "2012-2015 The Prometheus Authors",
     "software developed at Boxever Ltd. and at SoundCloud Ltd., and in the project Ocelli of Netflix Inc."),
    # Dropwizard Metrics has this notice in its LICENSE file.
    (r".*:ratis-thirdparty-misc", "Dropwizard Metrics (https://metrics.dropwizard.io)",
     "2010-2013 Coda Hale and Yammer, Inc., 2014-2020 Dropwizard Team", None),
    (r".*:jose4j", "jose4j (https://bitbucket.org/b_c/jose4j)", "2012-2015 Brian Campbell",
     "Apache Commons Codec and Apache Santuario (The Apache Software Foundation), JSON.simple"),
    (r".*:swagger-ui", "Swagger UI (https://swagger.io)", "2020-2021 SmartBear Software Inc.", None),
    (r"org\.jetbrains\.kotlin:.*", "Kotlin (https://kotlinlang.org)", "JetBrains s.r.o and respective authors and developers", None),
    (r"software\.amazon\.cryptools:.*", "Amazon Corretto Crypto Provider and AWS-LC", "Amazon.com, Inc. or its affiliates", None),
]

PROTOBUF = ("Protocol Buffers", "BSD-3-Clause", "2008 Google Inc.")
PUBLIC_SUFFIXES = ("the Public Suffix List (source: https://publicsuffix.org)", "MPL-2.0", None)
ZSTANDARD = ("Zstandard", "BSD-3-Clause", "Meta Platforms, Inc. and affiliates")

# Code of other projects inside a jar, whose licence neither Maven nor the jar declares: name, licence and copyright holder.
EMBEDDED = {
    "AmazonCorrettoCryptoProvider": [
        ("AWS-LC, with code of OpenSSL", "OpenSSL", "1998-2011 The OpenSSL Project, 1995-1998 Eric Young"),
        ("code of BoringSSL", "ISC", "2015 Google Inc."),
        ("fiat-crypto", "MIT", "2015-2016 the fiat-crypto authors"),
    ],
    "armeria": [
        ("Bouncy Castle", "MIT", "The Legion of the Bouncy Castle Inc."),
        ("json-minify", "MIT", "2016 Kyle Simpson"),
        ("code of Logback (source: https://github.com/line/armeria)", "EPL-1.0", "1999-2015 QOS.ch"),
        ("Reflections", "WTFPL", None),
        PUBLIC_SUFFIXES,
    ],
    "guava": [PUBLIC_SUFFIXES],
    "jsr305": [("annotations of Java Concurrency in Practice", "CC-BY-2.5", "2005 Brian Goetz")],
    "mailraft-admin": [("htm", "Apache-2.0", None)],
    "mailraft-patched-ratis": [("ratis-server and ratis-grpc of Apache Ratis, changed by the patches in this jar", "Apache-2.0", None)],
    "netty-codec-compression": [("jbzip2, libdivsufsort and jfastlz", "MIT", "Matthew J. Francis, Yuta Mori, William Kinney")],
    "netty-codec-http": [("Webbit", "BSD-3-Clause", "Joe Walnes and contributors")],
    "netty-codec-http2": [("code for HPACK", "MIT", "Cory Benfield, Tatsuhiro Tsujikawa")],
    "netty-common": [("code of SLF4J", "MIT", "QOS.ch")],
    "prometheus-metrics-exposition-formats": [PROTOBUF],
    "ratis-thirdparty-misc": [PROTOBUF],
    "rhino": [("number conversion of V8", "BSD-3-Clause", "2010 the V8 project authors")],
    "rocksdbjni": [
        ("LevelDB", "BSD-3-Clause", "2011 The LevelDB Authors"),
        ("Snappy", "BSD-3-Clause", "2005 Google Inc."),
        ("LZ4 and xxHash", "BSD-2-Clause", "Yann Collet"),
        ("zlib", "Zlib", "1995-2026 Jean-loup Gailly and Mark Adler"),
        ("bzip2", "bzip2-1.0.6", "1996-2019 Julian R Seward"),
        ZSTANDARD,
    ],
    "swagger-ui": [("JavaScript libraries, whose notices are in the files below; most have this licence", "MIT", None)],
    "zstd-jni": [ZSTANDARD],
}

LEGAL_FILE = re.compile(r"licen[cs]e|notice|copying", re.IGNORECASE)
NOTICE_FILE = re.compile(r"NOTICE[^/]*$")
LICENCE_FILE = re.compile(r"(licen[cs]e|copying)(\.txt|\.md)?", re.IGNORECASE)

INTRODUCTION = """\
Libraries in this package, with the licences under which they are distributed. The paths are relative to this directory.
NOTICE has their attribution notices, and sbom.json links to their source code.
The licences of the Java runtime are in runtime/legal of the program.

This product includes software developed by the OpenSSL Project for use in the OpenSSL Toolkit (http://www.openssl.org/),
and cryptographic software written by Eric Young."""


class LicenceError(Exception):
    """A library cannot be bundled. The message says what to do."""


def find_component(jar, components):
    for component in components:
        if re.fullmatch(re.escape(f"{component['name']}-{component['version']}") + r"(-.+)?", jar.stem):
            return component
    raise LicenceError("the SBOM does not list it; check the scope of the dependency")


def select_licence(component):
    offered = []
    for entry in component.get("licenses", []):
        licence = entry.get("license", {})
        name = entry.get("expression") or licence.get("id") or licence.get("name")
        offered.append(IDENTIFIERS.get(name, name))
    for identifier in ACCEPTED:
        if identifier in offered and MAIN_LICENCES.get(component["name"], identifier) == identifier:
            return identifier
    raise LicenceError(f"none of its licences {offered} is accepted; replace the library, or extend ACCEPTED or IDENTIFIERS")


def store(output, path, content):
    (output / path).parent.mkdir(parents=True, exist_ok=True)
    (output / path).write_bytes(content)
    return path


def store_standard_text(output, spdx, identifier):
    try:
        return store(output, f"licences/{identifier}.txt", spdx.read(f"licenses/{identifier}.txt"))
    except KeyError:
        raise LicenceError(f"there is no text of the licence {identifier}; use an SPDX identifier") from None


def store_legal_files(output, jar):
    paths = []
    with zipfile.ZipFile(jar) as archive:
        for name in sorted(archive.namelist()):
            if LEGAL_FILE.search(name) and not name.endswith(("/", ".class")) and ".." not in name:
                short_name = re.sub(r"^META-INF/(resources/webjars/[^/]+/[^/]+/)?", "", name)
                paths.append(store(output, f"licences/{jar.stem}/{short_name}", archive.read(name)))
    return paths


def describe(jar, component, spdx, output):
    """Stores the texts for a jar, and returns the lines of its entry in THIRD-PARTY."""
    name = component["name"]
    identifier = select_licence(component)
    files = store_legal_files(output, jar)
    lines = [f"{jar.name}: {identifier}"]
    has_own_text = any(LICENCE_FILE.fullmatch(path.rpartition("/")[2]) for path in files)
    if not has_own_text and identifier in NEED_HOLDER:
        if name not in HOLDERS:
            raise LicenceError(f"the jar has no licence file, and {identifier} requires the copyright notice; add it to HOLDERS")
        lines.append(f"  Copyright (c) {HOLDERS[name]}")
    if identifier in NEED_SOURCE:
        lines.append(f"  source code: the Maven artifact {component['group']}:{name}:{component['version']}, and the links in sbom.json")
    if not has_own_text or identifier not in NEED_HOLDER:
        lines.append(f"  {store_standard_text(output, spdx, identifier)}")
    for part, licence, holder in EMBEDDED.get(name, []):
        notice = f", Copyright (c) {holder}" if holder else ""
        lines += [f"  contains {part}: {licence}{notice}", f"    {store_standard_text(output, spdx, licence)}"]
    return lines + [f"  {path}" for path in files]


def collect_notices(own_notice, bundled, output):
    """Returns the text of the file NOTICE. Reads the notices of the jars from the stored files."""
    sections = [own_notice.strip()]
    for pattern, project, holder, works in ATTRIBUTIONS:
        if any(re.fullmatch(pattern, f"{component.get('group')}:{component['name']}") for component in bundled):
            contents = "\n" + textwrap.fill(f"Contains: {works}", 100, break_on_hyphens=False) if works else ""
            sections.append(f"{project}\nCopyright {holder}{contents}")
    jars_by_text = {}
    for path in sorted((output / "licences").glob("*/**/*")):
        if path.is_file() and NOTICE_FILE.match(path.name):
            text = path.read_text(encoding="utf-8", errors="replace").strip()
            jars_by_text.setdefault(text, []).append(path.relative_to(output).parts[1])
    sections += [f"Notice in {', '.join(jars)}:\n\n{text}" for text, jars in jars_by_text.items()]
    return f"\n\n{'=' * 100}\n".join(sections) + "\n"


def main(sbom_path, lib, spdx_path, notice_path, output):
    sbom = json.loads(sbom_path.read_text(encoding="utf-8"))
    components = [sbom["metadata"]["component"], *sbom["components"]]
    entries = [INTRODUCTION]
    bundled = []
    errors = []
    with zipfile.ZipFile(spdx_path) as spdx:
        for jar in sorted(lib.glob("*.jar"), key=lambda each: each.name.lower()):
            try:
                component = find_component(jar, components)
                bundled.append(component)
                if component.get("group") != "io.mailraft" or component["name"] in EMBEDDED:
                    entries.append("\n".join(describe(jar, component, spdx, output)))
            except LicenceError as error:
                errors.append(f"packaging/licences.py: cannot bundle {jar.name}: {error}")
    if errors:
        sys.exit("\n".join(errors))
    store(output, "THIRD-PARTY", ("\n\n".join(entries) + "\n").encode())
    store(output, "NOTICE", collect_notices(notice_path.read_text(encoding="utf-8"), bundled, output).encode())


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(*map(pathlib.Path, sys.argv[1:]))
