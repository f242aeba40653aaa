using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Running;
using Judge = global::Json.Schema;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>Changes a file that has every key, one place at a time. JsonSchema.Net judges each result by the published schema.</summary>
/// <remarks>A schema cannot see that two entries declare the same thing, or how a number is spelt, so no change tries that.</remarks>
[Slow]
public sealed class ClusterSchemaTests
{
    private const string Sample = """
        {
          "owner": "shop",
          "x-defaults": {},
          "teams": {
            "shop": { "users": ["shop"], "reads": ["stock.*"], "force": false },
            "idle": { "users": [], "quota": { "producer_byte_rate": "10MB" } }
          },
          "users": { "shop": { "password": "${env:NOT_SET}", "mechanisms": ["SCRAM-SHA-512"], "iterations": 8192, "force": false } },
          "topics": [{
            "name": "shop.orders", "partitions": 12, "replicas": 3, "delete": false,
            "config": {
              "retention.ms": "30d", "local.retention.ms": "1d", "segment.ms": "1h", "retention.bytes": "1Gi", "segment.bytes": "1GB",
              "cleanup.policy": ["compact"], "leader.replication.throttled.replicas": "*", "preallocate": true
            }
          }],
          "topicRules": { "shop": "prefix=shop. replicas=3.." },
          "acls": [
            { "user": "ann", "topic": "t", "operations": ["Read"], "prefixed": true, "deny": true, "host": "*", "cluster": false, "force": false },
            { "principal": "User:bob", "group": "g", "operations": ["Read"] },
            { "user": "ann", "transactionalId": "x", "operations": ["Write"], "force": true },
            { "user": "ann", "cluster": true, "operations": ["Alter"] },
            { "user": "ann", "delegationToken": "d", "operations": ["Describe"] },
            { "user": "ann", "tokenOwner": "User:bob", "operations": ["CreateTokens"] }
          ],
          "quotas": [
            { "user": "ann", "clientId": "app", "config": { "consumer_byte_rate": 1, "request_percentage": 5 }, "force": false },
            { "ip": "10.0.0.1", "config": { "connection_creation_rate": 5, "controller_mutation_rate": 5 } }
          ]
        }
        """;

    private const string Values = """
        [
          null, true, false, "true", "FALSE", "no", [], {}, ["a"], ["a", "a"], [["a"]], [null], { "a": 1 },
          -2, -1, 0, 1, 1.5, 3.0, 168, 900, 901, 4095, 4096, 5000, 16384, 16385, 1e6, 1000001, 3600001, 6.048e8,
          "-2", "-1", "0", "3", "168", "901", "4095", "4096", "5000", "16385", "010", "1_000", "8_192", "60.000", "1.5", "604_800_000", "6.048e+08",
          "7d", "7 Days", "6m", "6M", "10min", "168ms", "1Gi", "2GiB", "10 MB", "10MB/s", "3 parsecs", "forever",
          "", " ", ".", "..", "a", "a.b", "a b", "a ", "a, b", "a - b", "a\nb", "a\u200Bb", "Müller", "Mu\u0308ller", "*", "'a'",
          "__consumer_offsets", "_schemas",
          "User:a", "User:User:a", "User:a,b", "User:CN=a,O=b", "Topic:a", "<default>", "<no value>", "{{ a }}", "${a}", "${env:A}",
          "read", "READ", "Any", "scram-sha-256", "SCRAM-SHA-1", "protected=true"
        ]
        """;

    private static readonly string[] NewKeys =
        ["new", "x-new", "a.b", "a, b", "User:a", "<no value>", "", "user", "principal", "topic", "cluster", "ip", "force"];

    private static readonly Judge.JsonSchema Schema = Judge.JsonSchema.Build(
        JsonElement.Parse(File.ReadAllText(Path.Combine(Repository.Root, "packaging", "cluster.schema.json"))),
        new Judge.BuildOptions { SchemaRegistry = new Judge.SchemaRegistry() });

    [Fact]
    public void The_parser_and_the_schema_accept_the_same_files()
    {
        List<string> differences = [];
        int accepted = 0;
        int refused = 0;
        foreach (var (change, file) in ChangedFiles())
        {
            string? refusal = RefusalOf(file);
            if (Schema.Evaluate(JsonElement.Parse(file)).IsValid != (refusal is null))
            {
                differences.Add($"{change}: {refusal ?? "only the schema refuses it"}");
            }

            accepted += refusal is null ? 1 : 0;
            refused += refusal is null ? 0 : 1;
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        Assert.True(accepted > 1000 && refused > 1000, $"{accepted} files are accepted, and {refused} are refused");
    }

    private static string? RefusalOf(string file)
    {
        try
        {
            _ = new ClusterFiles([new ClusterSource("kafka.json", file)], needsSecrets: false);
            return null;
        }
        catch (ToolException refusal)
        {
            return refusal.Message;
        }
    }

    /// <summary>Each file has one section, which keeps the test quick.</summary>
    private static IEnumerable<(string Change, string File)> ChangedFiles()
    {
        foreach (var (section, content) in JsonNode.Parse(Sample)!.AsObject())
        {
            JsonNode[] parts = content is JsonArray items ? [.. items.Select(static item => new JsonArray(item!.DeepClone()))] : [content!.DeepClone()];
            foreach (JsonNode part in parts)
            {
                var file = new JsonObject { [section] = part };
                foreach (string change in MakeChanges(file))
                {
                    yield return (change, file.ToJsonString());
                }
            }
        }
    }

    /// <summary>Describes each change of a node or its descendants while that change is in place.</summary>
    private static IEnumerable<string> MakeChanges(JsonNode node) => node switch
    {
        JsonObject mapping => ChangeKeys(mapping).Concat(ChangeValues(mapping, mapping.Count)),
        JsonArray list => ChangeValues(list, list.Count),
        _ => [],
    };

    private static IEnumerable<string> ChangeValues(JsonNode parent, int count)
    {
        for (int index = 0; index < count; index++)
        {
            JsonNode original = parent[index]!;
            string path = original.GetPath();
            foreach (JsonNode? value in JsonNode.Parse(Values)!.AsArray())
            {
                parent[index] = value?.DeepClone();
                yield return $"{path} = {value?.ToJsonString()}";
            }

            parent[index] = original;
            foreach (string change in MakeChanges(original))
            {
                yield return change;
            }
        }
    }

    private static IEnumerable<string> ChangeKeys(JsonObject mapping)
    {
        for (int index = 0; index < mapping.Count; index++)
        {
            var (key, value) = mapping.GetAt(index);
            mapping.RemoveAt(index);
            yield return $"{mapping.GetPath()} without {key}";
            mapping.Insert(index, key, value);
            foreach (string newKey in NewKeys.Where(newKey => !mapping.ContainsKey(newKey)))
            {
                mapping[newKey] = value!.DeepClone();
                yield return $"{mapping.GetPath()} with '{newKey}' like {key}";
                mapping.Remove(newKey);
            }
        }
    }
}
