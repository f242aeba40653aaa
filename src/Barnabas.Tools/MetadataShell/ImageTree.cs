using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Tools.MetadataShell.ShellNode;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Lays out a metadata image as the directories of Apache Kafka's shell. Immutable.</summary>
/// <param name="image">The metadata.</param>
/// <param name="isPublicKey">Whether the value of a broker's configuration key may be shown.</param>
/// <param name="showsSecrets">Whether to show everything.</param>
internal sealed class ImageTree(MetadataImage image, Predicate<string> isPublicKey, bool showsSecrets)
{
    private const string Finalized = "finalized_";

    public ShellNode Root() => Directory(
    [
        ("image", Image()),
        ("local", Directory([("commitId", File($"Barnabas {ToolVersion.Own}")), ("version", File(ToolVersion.Kafka))])),
    ]);

    private static ShellNode Each<T>(IEnumerable<T> items, Func<T, string> name, Func<T, ShellNode> node) =>
        Directory(items.Select(item => (name(item), node(item))));

    private static ShellNode Topic(TopicImage topic) => Directory(
        topic.Partitions.Select(static (partition, id) => ($"{id}", File(ImageTexts.Of(partition))))
            .Concat([("id", File(KafkaUuid.ToText(topic.Id))), ("name", File(topic.Name))]));

    private static string NameOf(ConfigResource resource) => resource.Type.KafkaName() + (resource.Name.Length > 0 ? ":" + resource.Name : "");

    private ShellNode Image() => Directory(
    [
        ("acls", Directory([("byId", Each(image.Acls.Entries, static acl => KafkaUuid.ToText(acl.Key), static acl => File(ImageTexts.Of(acl.Value))))])),
        ("clientQuotas", Each(
            image.ClientQuotas.Entities,
            static entity => ImageTexts.NameOf(entity.Key),
            static entity => Each(entity.Value, static quota => quota.Key, static quota => File(JavaNumber.Of(quota.Value))))),
        ("cluster", Directory(
        [
            ("brokers", Each(image.Cluster.Brokers.Values, static broker => $"{broker.Id}", static broker => File(ImageTexts.Of(broker)))),
            ("controllers", Each(image.Cluster.Controllers.Values, static node => $"{node.Id}", static node => File(ImageTexts.Of(node)))),
        ])),
        ("configs", Each(
            image.Configurations.Resources,
            static resource => NameOf(resource.Key),
            resource => Each(resource.Value, static setting => setting.Key, setting => MultilineFile(Shown(resource.Key, setting.Key, setting.Value))))),
        ("delegationToken", Each(image.DelegationTokens.Tokens, static token => token.Key, static token => File(ImageTexts.Of(token.Value)))),
        ("features", Features()),
        ("producerIds", Directory([("nextProducerId", File($"{image.ProducerIds.NextProducerId}"))])),
        ("provenance", File(ImageTexts.Of(image.Provenance))),
        ("scram", Directory([("SCRAM-SHA-256", Scram(1)), ("SCRAM-SHA-512", Scram(2))])),
        ("topics", Directory(
        [
            ("byId", Each(image.Topics.ById.Values, static topic => KafkaUuid.ToText(topic.Id), Topic)),
            ("byName", Each(image.Topics.ByName.Values, static topic => topic.Name, Topic)),
        ])),
    ]);

    /// <summary>The level of <c>kraft.version</c> is kept by the quorum, so a record of it here means nothing.</summary>
    private ShellNode Features() => Directory(
        image.Features.Levels.Where(static feature => feature.Key is not (FeatureName.MetadataVersion or FeatureName.KRaftVersion))
            .Select(static feature => (Finalized + feature.Key, File($"{feature.Value}")))
            .Append(("metadataVersion", File(ImageTexts.VersionOf(image.Features)))),
        unlisted: static name => name.StartsWith(Finalized, StringComparison.Ordinal) ? File("0") : null);

    private ShellNode Scram(sbyte mechanism) => Each(
        image.Scram.Credentials.Values.Where(credential => credential.Mechanism == mechanism),
        static credential => credential.Name,
        credential => File(ImageTexts.Of(credential, showsSecrets)));

    private string Shown(ConfigResource resource, string key, string value) =>
        showsSecrets ? value : resource.Type == ConfigResourceType.Broker && !isPublicKey(key) ? SecretText.Hidden : SecretText.Redact(value);
}
