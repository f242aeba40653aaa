using System.Text.RegularExpressions;

namespace Barnabas.Metadata;

/// <summary>Recognizes the internal topics of Kafka Streams, which nothing but their names mark. Stateless.</summary>
internal static partial class StreamsTopicNames
{
    private const string Changelog = "-changelog";

    public static IReadOnlyList<string> Suffixes { get; } =
        [Changelog, "-repartition", "-subscription-registration-topic", "-subscription-response-topic"];

    public static bool IsInternal(string topic) =>
        Suffixes.Any(suffix => topic.EndsWith(suffix, StringComparison.Ordinal)) || UnnamedForeignKeyJoin().IsMatch(topic);

    /// <summary>Such a topic has no retention, because Streams deletes the records that it has processed.</summary>
    public static bool IsRepartition(string topic) => IsInternal(topic) && !topic.EndsWith(Changelog, StringComparison.Ordinal);

    [GeneratedRegex(@".-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-[0-9]+-topic\z", RegexOptions.ExplicitCapture)]
    private static partial Regex UnnamedForeignKeyJoin();
}
