# SPDX-License-Identifier: Apache-2.0
"""The tutorial's test builds on the lab of tests/e2e and the images of tests/apps."""
import os
import sys

for folder in "integration", "e2e", "apps":
    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", folder))
