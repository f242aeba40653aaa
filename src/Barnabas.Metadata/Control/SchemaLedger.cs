using System.Globalization;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control;

/// <summary>
/// What the metadata knows about <c>_schemas</c>, so that an id in an old record never names another schema. Our registry
/// keeps it in two cluster-wide settings. A topic that only another registry writes has none. Immutable.
/// </summary>
/// <param name="TopicId">The topic whose ids were recorded last.</param>
/// <param name="Floor">No id of an earlier topic with that name is higher.</param>
/// <param name="Ceiling">No id of that topic or of an earlier one is higher.</param>
internal sealed record SchemaLedger(Guid TopicId, int Floor, int Ceiling)
{
    /// <summary>Has the three fields, separated by colons.</summary>
    public const string IdsKey = "barnabas.schema.registry.ids";

    /// <summary>Has the id of the topic for as long as that topic has a schema.</summary>
    public const string GuardKey = "barnabas.schema.registry.guard";

    private const string PolicyKey = "cleanup.policy";

    /// <summary>Ids are recorded in blocks, so that few registrations wait for the controller.</summary>
    private const int BlockSize = 1000;

    /// <summary>Returns null if nothing readable is stored.</summary>
    public static SchemaLedger? In(MetadataImage image) =>
        Setting(image, IdsKey)?.Split(':') is [var id, var floor, var ceiling]
        && KafkaUuid.TryParse(id, out Guid topicId)
        && int.TryParse(floor, NumberStyles.None, CultureInfo.InvariantCulture, out int low)
        && int.TryParse(ceiling, NumberStyles.None, CultureInfo.InvariantCulture, out int high)
            ? new SchemaLedger(topicId, low, high)
            : null;

    /// <summary>The ledger of a topic. The ids of a new topic begin above all that were recorded.</summary>
    public static SchemaLedger Of(MetadataImage image, Guid topicId) => In(image) switch
    {
        null => new SchemaLedger(topicId, 0, 0),
        var stored when stored.TopicId == topicId => stored,
        var earlier => new SchemaLedger(topicId, earlier.Ceiling, earlier.Ceiling),
    };

    /// <summary>Returns the settings that have to change for a topic with such contents. Null deletes a setting.</summary>
    public static KeyValuePair<string, string?>[] ChangesFor(MetadataImage image, Guid topicId, int highestId, bool hasSchemas)
    {
        string topic = KafkaUuid.ToText(topicId);
        SchemaLedger ledger = Of(image, topicId);
        long blockEnd = (highestId + (BlockSize - 1L)) / BlockSize * BlockSize;
        int ceiling = (int)Math.Clamp(blockEnd, ledger.Ceiling, int.MaxValue);
        KeyValuePair<string, string?>[] wanted =
        [
            new(IdsKey, string.Create(CultureInfo.InvariantCulture, $"{topic}:{ledger.Floor}:{ceiling}")),
            new(GuardKey, hasSchemas ? topic : null),
        ];
        return Array.FindAll(wanted, setting => setting.Value != Setting(image, setting.Key));
    }

    public static ApiError CheckDeletion(MetadataImage image, TopicImage topic) =>
        IsGuarded(image, topic) ? Refusal("delete it") : ApiError.None;

    /// <summary>Under another cleanup policy the schemas would expire. A tool that replaces all settings may drop it unawares.</summary>
    public static ApiError CheckSettings(
        MetadataImage image, TopicImage topic, IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> after) =>
        IsGuarded(image, topic) && IsCompacted(before) && !IsCompacted(after) ? Refusal($"change its {PolicyKey}") : ApiError.None;

    /// <summary>Whether a mirror or a restore holds the topic.</summary>
    public static bool IsHeld(MetadataImage image) => MirrorSetting.Of(image.Configurations.OfTopic(TopicName.Schemas)) is not null;

    /// <summary>A mirror or a restore may delete the topic that it holds, because it brings the schemas back.</summary>
    private static bool IsGuarded(MetadataImage image, TopicImage topic) =>
        topic.Name == TopicName.Schemas && Setting(image, GuardKey) == KafkaUuid.ToText(topic.Id) && !IsHeld(image);

    private static bool IsCompacted(IReadOnlyDictionary<string, string> settings) => settings.GetValueOrDefault(PolicyKey) == "compact";

    private static ApiError Refusal(string action) => new(
        ErrorCode.PolicyViolation,
        $"{TopicName.Schemas} holds the schema registry, without which records that name a schema cannot be decoded. "
        + $"To {action} anyway, first run: barnabas configs --alter --broker-defaults --delete-config {GuardKey}");

    private static string? Setting(MetadataImage image, string key) =>
        image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(key);
}
