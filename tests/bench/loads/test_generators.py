"""Checks that the benchmark loads are reproducible and have the properties that the performance guide states."""
import unittest

import generators
import load_profile

NOW_MS = 1_800_000_000_000


class Generators(unittest.TestCase):
    def test_the_seed_determines_the_load(self) -> None:
        for load in generators.realistic, generators.varied, generators.logs:
            first, second, other = (list(load(200, 1, NOW_MS, seed)) for seed in (1, 1, 2))
            self.assertEqual(first, second)
            self.assertNotEqual(first, other)

    def test_the_realistic_load_matches_the_recording(self) -> None:
        recorded = load_profile.read()["statistics"]
        generated = load_profile.statistics([body for send in (1, 2) for body in generators.realistic(recorded["alerts"], send, NOW_MS)])
        for name, value in recorded.items():
            with self.subTest(name):
                self.assertAlmostEqual(generated[name], value, delta=0.05 * value)

    def test_additional_clusters_have_distinct_alerts(self) -> None:
        count = load_profile.read()["statistics"]["alerts"] + 500
        self.assertEqual([len(posts) for posts in load_profile.histories(list(generators.realistic(count, 0, NOW_MS)))], [1] * count)

    def test_the_varied_load_shares_little_text(self) -> None:
        alerts = load_profile.histories([body for send in (0, 1) for body in generators.varied(3000, send, NOW_MS)])
        self.assertEqual(len({posts[0]["generatorURL"] for posts in alerts}), 3000)
        self.assertEqual(load_profile.changed_share(alerts), 1)
        for label, count in ("alertname", 200), ("cluster", 20), ("namespace", 500), ("team", 1000):
            self.assertAlmostEqual(len({posts[0]["labels"][label] for posts in alerts}), count, delta=0.1 * count)

    def test_log_alerts_have_unique_ids_varying_labels_and_escaped_text(self) -> None:
        alerts = load_profile.histories([body for send in (0, 1) for body in generators.logs(3000, send, NOW_MS)])
        self.assertEqual([len(posts) for posts in alerts], [2] * 3000)
        for label in "request_id", "trace_id":
            self.assertEqual(len({posts[0]["labels"][label] for posts in alerts}), 3000)
        self.assertEqual(len({tuple(posts[0]["labels"]) for posts in alerts}), 128)
        descriptions = [posts[0]["annotations"]["description"] for posts in alerts]
        self.assertGreater(sum(not text.isascii() for text in descriptions), 1500)
        for text in '\\"', "\n\tat org.example.", ".go:", ".py":
            self.assertGreater(sum(text in description for description in descriptions), 300, text)


if __name__ == "__main__":
    unittest.main()
