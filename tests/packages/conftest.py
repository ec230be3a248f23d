import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.normpath(os.path.join(HERE, path))
                for path in ("../../deploy/lib", "../system", "../system/lib", "../compat", "../upgrade")]
