namespace Barnabas.Client.Redriving;

/// <summary>The names of a service's failure topics, of the groups that put records back, and of the brokers' headers. Stateless.</summary>
internal static class DeadLetterNames
{
    public const string DeadLetter = ".dead-letter", Redrive = ".redrive";

    private const string GroupSuffix = ".barnabas-redrive", EarlierGroupPrefix = "barnabas-redrive.";

    /// <summary>Without "from", the group <c>a</c> of the topic <c>b</c> would get the topics of the group <c>b</c> of the topic <c>a</c>.</summary>
    public static string StemOf(string source, string group, bool isUnderGroup) => isUnderGroup ? $"{group}.from.{source}" : $"{source}.{group}";

    /// <summary>Both names that a service's dead-letter topic can have.</summary>
    public static string[] TopicsOf(string source, string group) =>
        [StemOf(source, group, isUnderGroup: false) + DeadLetter, StemOf(source, group, isUnderGroup: true) + DeadLetter];

    public static string GroupOf(string topic) => topic + GroupSuffix;

    public static string EarlierGroupOf(string topic) => EarlierGroupPrefix + topic;

    /// <summary>The dead-letter topic whose redrives a group remembers, or null for any other group.</summary>
    public static string? TopicOfGroup(string group)
    {
        if (group.EndsWith(GroupSuffix, StringComparison.Ordinal))
        {
            return group[..^GroupSuffix.Length];
        }

        return group.StartsWith(EarlierGroupPrefix, StringComparison.Ordinal) ? group[EarlierGroupPrefix.Length..] : null;
    }

    /// <summary>Whether a record without a key and a value is a broker's dead letter that only says where the failed record is.</summary>
    public static bool MeanNoCopy(IEnumerable<string> headers) => headers.Contains("__dlq.errors.offset")
        && headers.All(static name => name.StartsWith("__dlq.errors.", StringComparison.Ordinal) || name == "barnabas-copy-omitted");
}
