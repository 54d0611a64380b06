#!/usr/bin/env python3
"""Prints the libraries of an SBOM (CycloneDX, JSON) with their licences."""
import json
import sys


def licence(entry):
    one = entry.get("license", {})
    return entry.get("expression") or one.get("id") or one.get("name") or "see the jar"


with open(sys.argv[1], encoding="utf-8") as file:
    components = json.load(file)["components"]
print("Libraries in this package. sbom.json has links to their sources and to the texts of the licences.\n")
for component in sorted(components, key=lambda each: each["name"]):
    if component.get("group") != "io.mailraft":
        names = ", ".join(licence(entry) for entry in component.get("licenses", [])) or "see the jar"
        print(f"{component['name']} {component['version']}: {names}")
