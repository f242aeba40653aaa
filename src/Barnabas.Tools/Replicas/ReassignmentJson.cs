using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Metadata;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Replicas;

/// <summary>Reads and writes the JSON files that say which partitions to move where. Stateless.</summary>
internal static class ReassignmentJson
{
    /// <summary>The directory name that leaves the choice to the broker.</summary>
    private const string AnyDirectory = "any";

    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <exception cref="ToolException">The file cannot be read, or is wrong.</exception>
    public static ReassignmentPlan LoadPlan(string flag, string path) => JsonInput.Load(flag, path, """{"version":1, "partitions":[{"topic":"orders", "partition":0, "replicas":[1,2]}]}""", static root =>
    {
        List<(TopicPartition Partition, ImmutableArray<int> Replicas)> partitions = [];
        Dictionary<TopicPartitionReplica, string> directories = [];
        foreach (var element in Items(root, "partitions"))
        {
            var partition = PartitionOf(element);
            if (TopicName.Fault(partition.Topic) is { } error)
            {
                throw new FormatException($"{element["topic"].Place}: {error}");
            }

            ImmutableArray<int> replicas = [.. element["replicas"].Items().Select(static replica => replica.Int32())];
            partitions.Add((partition, replicas));
            if (element.Find("log_dirs") is not { } paths)
            {
                continue;
            }

            string[] places = [.. paths.Items().Select(static place => place.Text())];
            if (places.Length != replicas.Length)
            {
                throw new ToolException(
                    $"Size of replicas list [{string.Join(", ", replicas)}] is different from size of log dirs list [{string.Join(", ", places)}] for partition {partition}");
            }

            foreach (var (replica, place) in replicas.Zip(places).Where(static pair => pair.Second != AnyDirectory))
            {
                directories[new(partition, replica)] = place;
            }
        }

        return new ReassignmentPlan(Checked(partitions), directories);
    });

    /// <exception cref="ToolException">The file cannot be read, or is wrong.</exception>
    public static string[] LoadTopics(string flag, string path) => JsonInput.Load(flag, path, """{"version":1, "topics":[{"topic":"orders"}]}""", static root =>
        Distinct([.. Items(root, "topics").Select(TopicOf)], "List of topics to reassign contains duplicate entries"));

    /// <exception cref="ToolException">The file cannot be read, or is wrong.</exception>
    public static TopicPartition[] LoadPartitions(string flag, string path) => JsonInput.Load(flag, path, """{"partitions":[{"topic":"orders", "partition":0}]}""", static root =>
        root.Find("partitions") is not null
            ? Distinct([.. Items(root, "partitions").Select(PartitionOf)], "Replica election data contains duplicate partitions")
            : throw new ToolException("Replica election data is missing \"partitions\" field"));

    /// <summary>An assignment as <see cref="LoadPlan"/> reads it. The broker chooses the directories that are not given.</summary>
    public static string Text(IEnumerable<KeyValuePair<TopicPartition, ImmutableArray<int>>> partitions, IReadOnlyDictionary<TopicPartitionReplica, string>? directories = null)
    {
        var entries =
            from pair in partitions.OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition)
            let paths = pair.Value.Select(replica => directories?.GetValueOrDefault(new(pair.Key, replica)) ?? AnyDirectory)
            select new JsonObject
            {
                ["topic"] = pair.Key.Topic,
                ["partition"] = pair.Key.Partition,
                ["replicas"] = new JsonArray([.. pair.Value]),
                ["log_dirs"] = new JsonArray([.. paths]),
            };
        return new JsonObject { ["version"] = 1, ["partitions"] = new JsonArray([.. entries]) }.ToJsonString(Plain);
    }

    private static JsonInput[] Items(JsonInput root, string name) => root.Find(name)?.Items() ?? [];

    private static string TopicOf(JsonInput entry) => entry["topic"].Text();

    private static TopicPartition PartitionOf(JsonInput entry) => new(TopicOf(entry), entry["partition"].Int32());

    private static Dictionary<TopicPartition, ImmutableArray<int>> Checked(List<(TopicPartition Partition, ImmutableArray<int> Replicas)> partitions)
    {
        if (partitions.Count == 0)
        {
            throw new ToolException("Partition reassignment list cannot be empty: the field \"partitions\" is missing or has no entries");
        }

        if (partitions.FindIndex(static item => item.Replicas.IsEmpty) is >= 0 and var empty)
        {
            throw new ToolException($"Partition replica list cannot be empty: {partitions[empty].Partition}");
        }

        Distinct([.. partitions.Select(static item => item.Partition)], "Partition reassignment contains duplicate topic partitions");
        string[] repeated =
        [
            .. from item in partitions
               let twice = Repeated(item.Replicas)
               where twice.Length > 0
               select $"{item.Partition} contains multiple entries for {string.Join(',', twice)}",
        ];
        return repeated.Length == 0
            ? partitions.ToDictionary(static item => item.Partition, static item => item.Replicas)
            : throw new ToolException($"Partition replica lists may not contain duplicate entries: {string.Join(". ", repeated)}");
    }

    private static T[] Distinct<T>(T[] items, string complaint)
        where T : notnull =>
        Repeated(items) is { Length: > 0 } twice ? throw new ToolException($"{complaint}: {string.Join(',', twice)}") : items;

    private static T[] Repeated<T>(IEnumerable<T> items)
        where T : notnull => [.. items.CountBy(static item => item).Where(static pair => pair.Value > 1).Select(static pair => pair.Key)];
}
