using System.Globalization;

namespace Barnabas.Storage.Records;

/// <summary>A partition of a topic. Immutable.</summary>
internal readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <summary>The name of the partition directory, <c>topic-partition</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Topic}-{Partition}");

    /// <summary>Parses the name of a partition directory. The topic may contain dashes itself.</summary>
    public static bool TryParse(string name, out TopicPartition partition)
    {
        partition = default;
        int dash = name.LastIndexOf('-');
        if (dash <= 0 || !int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            return false;
        }

        partition = new TopicPartition(name[..dash], number);
        return true;
    }
}
