using Barnabas.Client;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Offsets;

/// <summary>Reads the JSON file with offsets that <c>kafka-delete-records</c> takes. Stateless.</summary>
internal static class OffsetsJson
{
    /// <summary>Returns the offsets in the order of the file.</summary>
    /// <exception cref="ToolException">The file cannot be read, does not have this form, or names a partition twice.</exception>
    public static IReadOnlyDictionary<TopicPartition, long> Load(string flag, string path) =>
        JsonInput.Load(flag, path, """{"version":1, "partitions":[{"topic":"orders", "partition":0, "offset":42}]}""", Read);

    private static OrderedDictionary<TopicPartition, long> Read(JsonInput root)
    {
        OrderedDictionary<TopicPartition, long> offsets = [];
        List<TopicPartition> twice = [];
        foreach (var entry in root.Find("partitions")?.Items() ?? throw new ToolException("Missing partitions field"))
        {
            var partition = new TopicPartition(entry["topic"].Text(), entry["partition"].Int32());
            if (!offsets.TryAdd(partition, entry["offset"].Int64()))
            {
                twice.Add(partition);
            }
        }

        return twice.Count == 0 ? offsets : throw new ToolException($"Offset json file contains duplicate topic partitions: {string.Join(',', twice.Distinct())}");
    }
}
