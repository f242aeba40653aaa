namespace Barnabas.Operations.Topics;

/// <summary>The topics that lists hide, because they belong to the cluster and not to an application. Stateless.</summary>
internal static class InternalTopic
{
    public const string Schemas = "_schemas";

    public static bool Is(string name) => name is ['_', '_', ..] or Schemas;

    /// <summary>What is lost with the topic's records. Null if the cluster does not depend on the topic.</summary>
    public static string? WarningFor(string name) => name switch
    {
        Schemas => "This topic holds the schema registry. Without it, records that name a schema cannot be decoded.",
        "__remote_log_metadata" => "This topic lists the segments in the remote store. Without it, their records cannot be read.",
        "__consumer_offsets" or "__share_group_state" => "This topic holds the groups' offsets. Without it, they skip or repeat records.",
        "__transaction_state" => "This topic holds the state of transactions. Without it, open transactions never end.",
        _ => null,
    };
}
