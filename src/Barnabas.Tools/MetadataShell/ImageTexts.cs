using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Presenting;
using Endpoint = Barnabas.Metadata.Images.Endpoint;
using VersionRange = Barnabas.Metadata.Features.VersionRange;

namespace Barnabas.Tools.MetadataShell;

/// <summary>The parts of a metadata image, in the text that Apache Kafka's shell prints for them. Stateless.</summary>
internal static class ImageTexts
{
    public static string Of(MetadataProvenance provenance)
    {
        long milliseconds = Math.Clamp(provenance.LastTimestamp, -1, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        string time = DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToString("yyyy-MM-dd'T'HH:mm:ss.FFF", CultureInfo.InvariantCulture);
        return $"offset {provenance.LastOffset}, epoch {provenance.LastEpoch}, time {time}Z[UTC]";
    }

    public static string VersionOf(FeaturesImage features) =>
        Optional(features.Levels.ContainsKey(FeatureName.MetadataVersion) ? features.MetadataVersion.Name : null);

    public static string Of(BrokerRegistration broker) =>
        $"BrokerRegistration(id={broker.Id}, epoch={broker.Epoch}, incarnationId={KafkaUuid.ToText(broker.IncarnationId)}, listeners={Of(broker.Endpoints)}, "
        + $"supportedFeatures={Of(broker.SupportedFeatures)}, rack={Optional(broker.Rack)}, fenced={Of(broker.Fenced)}, "
        + $"inControlledShutdown={Of(broker.InControlledShutdown)}, isMigratingZkBroker={Of(broker.IsMigratingZkBroker)}, "
        + $"directories={Ids(broker.Directories.OrderBy(SignedHalves))}, "
        + $"cordonedDirectories={(broker.CordonedDirectories is { } cordoned ? Ids(cordoned) : "null")})";

    public static string Of(ControllerRegistration controller) =>
        $"ControllerRegistration(id={controller.Id}, incarnationId={KafkaUuid.ToText(controller.IncarnationId)}, "
        + $"zkMigrationReady={Of(controller.ZkMigrationReady)}, listeners={Of(controller.Endpoints)}, supportedFeatures={Of(controller.SupportedFeatures)})";

    public static string Of(PartitionRegistration partition) =>
        $"PartitionRegistration(replicas={List(partition.Replicas)}, directories={Ids(partition.Directories)}, isr={List(partition.Isr)}, "
        + $"removingReplicas={List(partition.RemovingReplicas)}, addingReplicas={List(partition.AddingReplicas)}, "
        + $"elr={List(partition.EligibleLeaderReplicas)}, lastKnownElr={List(partition.LastKnownElr)}, leader={partition.Leader}, "
        + $"leaderRecoveryState={(partition.LeaderRecoveryState == PartitionRegistration.Recovered ? "RECOVERED" : "RECOVERING")}, "
        + $"leaderEpoch={partition.LeaderEpoch}, partitionEpoch={partition.PartitionEpoch})";

    public static string Of(AccessControlEntryRecord acl) =>
        $"StandardAcl[resourceType={JavaConstant.Of((AclResourceType)acl.ResourceType)}, resourceName={acl.ResourceName}, "
        + $"patternType={JavaConstant.Of((AclPatternType)acl.PatternType)}, principal={acl.Principal}, host={acl.Host}, "
        + $"operation={JavaConstant.Of((AclOperation)acl.Operation)}, permissionType={JavaConstant.Of((AclPermission)acl.PermissionType)}]";

    public static string Of(UserScramCredentialRecord credential, bool showsSecrets)
    {
        return $"ScramCredentialData(salt={Secret(credential.Salt)}, storedKey={Secret(credential.StoredKey)}, serverKey={Secret(credential.ServerKey)}, "
            + $"iterations={credential.Iterations})";

        string Secret(ReadOnlyMemory<byte> bytes) => showsSecrets ? Convert.ToHexStringLower(bytes.Span) : SecretText.Hidden;
    }

    /// <summary>The parentheses do not match in Apache Kafka's text either. The record holds no secret: a token's HMAC is never stored.</summary>
    public static string Of(DelegationTokenRecord token) =>
        $"DelegationTokenDatatokenId={token.TokenId}(owner={token.Owner}(tokenRequester={token.Requester}(renewers={string.Join(' ', token.Renewers)}, "
        + $"issueTimestamp={token.IssueTimestamp}, maxTimestamp={token.MaxTimestamp}), expiryTimestamp={token.ExpirationTimestamp}";

    /// <summary>A name such as <c>clientId(app)_user(alice)</c>. Apache Kafka cannot name a default, which is <c>user(&lt;default&gt;)</c> here.</summary>
    public static string NameOf(ClientQuotaEntity entity) =>
        string.Join('_', entity.Parts.Select(static part => $"{(part.Key == "client-id" ? "clientId" : part.Key)}({Escape(part.Value)})"));

    private static string Escape(string? name) => name switch
    {
        null => "<default>",
        "<default>" => @"\<default>",
        _ => string.Concat(name.Select(static letter => letter is '\\' or '(' or ')' ? $@"\{letter}" : $"{letter}")),
    };

    private static string Of(ImmutableArray<Endpoint> endpoints) => List(
        endpoints.OrderBy(static endpoint => endpoint.Name, StringComparer.Ordinal).Select(static endpoint =>
            $"Endpoint(listenerName='{endpoint.Name}', securityProtocol={JavaConstant.Of((SecurityProtocol)endpoint.SecurityProtocol)}, "
            + $"host='{endpoint.Host}', port={endpoint.Port})"));

    private static string Of(ImmutableSortedDictionary<string, VersionRange> features) =>
        $"{{{string.Join(", ", features.Select(static feature => $"{feature.Key}: {Of(feature.Value)}"))}}}";

    private static string Of(VersionRange range) => range is { Min: < short.MaxValue, Max: short.MaxValue } ? $"{range.Min}+" : range.ToString();

    private static string Of(bool value) => value ? "true" : "false";

    private static string Optional(string? value) => value is null ? "Optional.empty" : $"Optional[{value}]";

    private static string List<T>(IEnumerable<T> items) => $"[{string.Join(", ", items)}]";

    private static string Ids(IEnumerable<Guid> ids) => List(ids.Select(KafkaUuid.ToText));

    /// <summary>Apache Kafka orders ids as two signed numbers.</summary>
    private static (long, long) SignedHalves(Guid id)
    {
        byte[] bytes = id.ToByteArray(bigEndian: true);
        return (BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(sizeof(long))));
    }
}
