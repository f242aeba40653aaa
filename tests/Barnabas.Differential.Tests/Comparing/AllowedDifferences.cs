using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Errors;

namespace Barnabas.Differential.Tests.Comparing;

/// <summary>
/// What two right brokers may answer differently. A value that matches is compared only as far as said here. Two Apache Kafkas against each
/// other need about this list; whatever is added for our sake is a difference that a user could see, and says why it is right. Recordings hold the reduced values, so
/// reducing a value twice must change nothing more, and a rule that becomes stricter needs new recordings.
/// </summary>
internal static partial class AllowedDifferences
{
    private static readonly (Regex Path, Func<string, string> Reduce)[] s_rules =
    [
        // Chance and place of the process.
        (Field("ThrottleTimeMs"), Anything),
        (Field("Host|Port|ClusterId|LogDir"), Anything),
        (Field("TotalBytes|UsableBytes"), OnlyWhetherKnown),
        (Field("TopicId|ReplicaDirectoryId"), OnlyWhetherThere),
        (Field("ProducerId|SessionId|OngoingTxnProducerId"), OnlyWhetherKnown),

        (Field("TokenId|Hmac"), static value => value.Length > 2 && !value.EndsWith(" long", StringComparison.Ordinal) ? $"{value.Length} long" : value),

        // Clocks.
        (Field("(Issue|Expiry|Max)Timestamp(Ms)?"), OnlyWhetherKnown),
        (Field("LogAppendTimeMs|LastTimestamp|LastFetchTimestamp|LastCaughtUpTimestamp"), OnlyWhetherKnown),

        // How far the metadata log has come.
        (new Regex(@"DescribeQuorum.*\.(HighWatermark|LogEndOffset|LeaderEpoch)$"), OnlyWhetherKnown),
        (Field("FinalizedFeaturesEpoch|BrokerEpoch"), OnlyWhetherKnown),

        // The words of a message are ours; whether there is one is Kafka's.
        (Field("ErrorMessage|BatchIndexErrorMessage"), OnlyWhetherThere),
        (Field("Documentation"), OnlyWhetherThere),

        // Our defaults of share groups count as Kafka's, with which a queue skips waiting jobs and runs aborted ones.
        (new Regex(@"\.Configs\[share\.auto\.offset\.reset\](\.Synonyms\[.*\])?\.Value$"), static value => value.Replace("earliest", "latest")),
        (new Regex(@"\.Configs\[share\.isolation\.level\](\.Synonyms\[.*\])?\.Value$"), static value => value.Replace("_committed", "_uncommitted")),

        // Addresses and directories in the configuration.
        (new Regex(@"\.Configs\[(listeners|advertised\.listeners|controller\.quorum\.voters|log\.dirs?|metadata\.log\.dir)\](\.Synonyms\[.*\])?\.Value$"), OnlyWhetherThere),
    ];

    /// <summary>Keys that have another default, or may be changed otherwise, since 4.0.</summary>
    private static readonly string s_changedKeys = string.Join('|', (string[])
    [
        @"advertised\.listeners", @"(log\.)?message\.timestamp\.after\.max\.ms", @"group\.consumer\.assignors", @"group\.coordinator\.append\.linger\.ms",
        @"group\.coordinator\.rebalance\.protocols", @"group\.coordinator\.threads", @"group\.share\.partition\.max\.record\.locks", @"metric\.reporters",
        @"num\.recovery\.threads\.per\.data\.dir", @"remote\.log\.manager\.(copier\.|expiration\.)?thread\.pool\.size", @"remote\.log\.reader\.threads",
        @"sasl\.oauthbearer\.expected\.audience",
    ]);

    /// <summary>Beside these, where the other is Apache Kafka 3.9: which keys there are, and their defaults, is as in 4.4.</summary>
    private static readonly (Regex Path, Func<string, string> Reduce)[] s_olderRules =
    [
        // Version 0 has the field, and 3.9 no longer fills it.
        (new Regex(@"DescribeConfigs.*\.IsDefault$"), Anything),
        (new Regex(@"DescribeConfigs.*\.Configs\.Count$"), Anything),
        (new Regex($@"\.Configs\[({s_changedKeys})\]\.(Value|ReadOnly)$"), Anything),

        // For what cannot be converted 3.9 gives null, for other errors no bytes; we always that, which every client can read.
        (new Regex(@"Fetch v.*\.Records\.Length$"), value => value == "null" ? "0" : value),
    ];

    /// <summary>The rules that apply to each path, because the same paths come again and again.</summary>
    private static readonly ConcurrentDictionary<(string Path, bool IsOlder), Func<string, string>[]> s_reductions = [];

    /// <summary>Scenarios whose answers differ on purpose, or for now, and why. The test fails where one of them differs no more.</summary>
    public static IReadOnlyDictionary<string, string> Deliberate { get; } = new Dictionary<string, string>
    {
        ["Metadata creates a topic"] = "Kafka answers before the topic is there and the client asks again; we answer when it is",
        ["AlterConfigs of a topic twice"] = "Kafka never answers, we INVALID_REQUEST",
        ["IncrementalAlterConfigs unknown operation"] = "Kafka answers UNKNOWN_SERVER_ERROR without a message, we INVALID_REQUEST with one",
        ["CreateAcls of a filter"] = "the same",
        ["Produce unknown codec"] = "Kafka answers UNKNOWN_SERVER_ERROR, we INVALID_RECORD and the log start offset",
        ["Produce null records"] = "Kafka never answers, we INVALID_RECORD",
        ["Idempotent duplicate"] = "Kafka gives the batch's timestamp as append time even where the topic has CreateTime",
        ["Idempotent old duplicate of five"] = "the same",
        ["CreateTopics with a key of Kafka 3.9"] = "clients and tools of 3.9 still send such keys; we take them as 3.9 does, with a warning",
        ["Fetch unknown isolation"] = "Kafka fails the request with UNKNOWN_SERVER_ERROR, we its partitions with INVALID_REQUEST",
    };

    /// <summary>The same for the versions that Apache Kafka 3.9 was the last to speak.</summary>
    public static IReadOnlyDictionary<string, string> DeliberateInOlder { get; } = new Dictionary<string, string>
    {
        ["DescribeConfigs of a group"] = "groups have a configuration from 4.0 on",
        ["OffsetCommit of a partition twice"] = "the coordinator of 3.9 answers once, that of 4.0 and we as often as asked",
        ["Produce tomorrow"] = "message.timestamp.after.max.ms is an hour by default from 4.0 on",
        ["Idempotent duplicate"] = "Kafka gives the batch's timestamp as append time even where the topic has CreateTime",
        ["Idempotent old duplicate of five"] = "the same",
    };

    /// <summary>The lines where the two differ beyond what is allowed: "path: this / that".</summary>
    /// <param name="expected">Of Apache Kafka.</param>
    /// <param name="actual">Ours.</param>
    /// <param name="isOlder">Whether Apache Kafka is 3.9.</param>
    public static IEnumerable<string> Compare(IReadOnlyList<KeyValuePair<string, string>> expected, IReadOnlyList<KeyValuePair<string, string>> actual, bool isOlder = false)
    {
        var theirs = Index(expected.ExceptBy(actual.Select(PairOf), PairOf), isOlder);
        var ours = Index(actual.ExceptBy(expected.Select(PairOf), PairOf), isOlder);
        foreach (string path in theirs.Keys.Union(ours.Keys))
        {
            string? their = theirs.GetValueOrDefault(path);
            string? own = ours.GetValueOrDefault(path);
            bool isKeyOfOne = isOlder && (their is null || own is null) && ConfigKey().IsMatch(path);
            if (their != own && !isKeyOfOne && !IsMoreWords(path, their) && !IsBetterError(path, their, own))
            {
                yield return $"{path}: {their ?? "missing"} / {own ?? "missing"}";
            }
        }
    }

    /// <summary>The lines as they are recorded: without what changes from run to run.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Normalize(IEnumerable<KeyValuePair<string, string>> lines) => Index(lines, isOlder: false);

    /// <summary>Where Kafka leaves a client with the bare error, we may say why.</summary>
    private static bool IsMoreWords(string path, string? theirs) =>
        theirs == "null" && MoreWords().IsMatch(path);

    /// <summary>Where a request surprises Kafka so that it answers UNKNOWN_SERVER_ERROR, we say what is wrong.</summary>
    private static bool IsBetterError(string path, string? theirs, string? own) =>
        theirs == nameof(ErrorCode.UnknownServerError) && own is not (null or nameof(ErrorCode.None)) && path.EndsWith(".ErrorCode", StringComparison.Ordinal);

    private static OrderedDictionary<string, string> Index(IEnumerable<KeyValuePair<string, string>> lines, bool isOlder)
    {
        var found = new OrderedDictionary<string, string>();
        foreach (var (path, value) in lines)
        {
            // Which APIs there are, and in which versions, is a test of its own.
            if (path.Contains("ApiVersions", StringComparison.Ordinal) && path.Contains(".ApiKeys", StringComparison.Ordinal))
            {
                continue;
            }

            string named = path.Contains("DescribeLogDirs", StringComparison.Ordinal) ? LogDirKey().Replace(path, "dir") : path;
            found[named] = s_reductions.GetOrAdd((named, isOlder), ReductionsOf).Aggregate(value, static (compared, reduce) => reduce(compared));
        }

        return found;
    }

    private static Func<string, string>[] ReductionsOf((string Path, bool IsOlder) field) =>
        [.. s_rules.Concat(field.IsOlder ? s_olderRules : []).Where(rule => rule.Path.IsMatch(field.Path)).Select(static rule => rule.Reduce)];

    private static (string, string) PairOf(KeyValuePair<string, string> line) => (line.Key, line.Value);

    private static Regex Field(string names) => new($@"\.({names})$");

    private static string Anything(string value) => "…";

    private static string OnlyWhetherThere(string value) => value is "null" or "none" or "\"\"" ? value : "…";

    private static string OnlyWhetherKnown(string value) => value is "-1" or "none" or "null" ? value : "…";

    /// <summary>Since 4.4, Kafka has no message when it refuses to alter the configuration of a broker.</summary>
    [GeneratedRegex(@"((Produce|DescribeProducers|ShareGroupHeartbeat|ShareFetch|ShareAcknowledge) v.*|AlterConfigs v\d+\.Responses\[\d*\])\.ErrorMessage$")]
    private static partial Regex MoreWords();

    [GeneratedRegex(@"DescribeConfigs.*\.Configs\[[^\]]*\]\.")]
    private static partial Regex ConfigKey();

    [GeneratedRegex(@"(?<=Results\[)[^\]]*(?=\])")]
    private static partial Regex LogDirKey();
}
