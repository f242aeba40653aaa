using System.Buffers;

namespace Barnabas.Metadata;

/// <summary>Kafka's rules for topic names. Stateless.</summary>
internal static class TopicName
{
    public const string ConsumerOffsets = "__consumer_offsets";
    public const string TransactionState = "__transaction_state";
    public const string ShareGroupState = "__share_group_state";
    public const string ClusterMetadata = "__cluster_metadata";

    internal const string RemoteLogMetadata = "__remote_log_metadata";
    internal const string Schemas = "_schemas";

    private const int MaxLength = 249;

    private static readonly SearchValues<char> LegalCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-");

    /// <summary>Whether the topic holds the brokers' own state.</summary>
    public static bool IsInternal(string name) => name is ConsumerOffsets or TransactionState or ShareGroupState;

    /// <summary>What is wrong with the name, worded for clients, or null if it is valid.</summary>
    public static string? Fault(string name)
    {
        const string Start = "Topic name is invalid: ";
        if (name.Length == 0)
        {
            return Start + "the empty string is not allowed";
        }

        if (name is "." or "..")
        {
            return Start + $"'{name}' is not allowed";
        }

        if (name.Length > MaxLength)
        {
            return Start + $"the length of '{name}' is longer than the max allowed length {MaxLength}";
        }

        return name.AsSpan().ContainsAnyExcept(LegalCharacters)
            ? Start + $"'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"
            : null;
    }

    /// <summary>Whether the name could have the same metric name as another topic: metrics show '.' as '_'.</summary>
    public static bool HasCollidingCharacters(string name) => name.AsSpan().ContainsAny('.', '_');

    public static string MetricName(string name) => name.Replace('.', '_');
}
