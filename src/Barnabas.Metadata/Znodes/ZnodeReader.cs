using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Znodes;

/// <summary>
/// Turns the znodes of a cluster into metadata records, and so keeps an image up to date with them, whoever has written them. A znode that cannot be read changes
/// nothing. Owned by one loop; the images are immutable.
/// </summary>
/// <param name="znodes">The znodes.</param>
/// <param name="passwords">Decrypts the passwords of brokers.</param>
/// <param name="deletesTopics"><c>delete.topic.enable</c></param>
internal sealed class ZnodeReader(KnownZnodes znodes, IPasswordEncoder passwords, bool deletesTopics)
{
    private readonly Dictionary<string, Guid[]> _aclIds = new(StringComparer.Ordinal);
    private readonly ZnodeErrors _errors = new();

    /// <summary>The live brokers, and the topics that clients may use.</summary>
    public MetadataImage Image { get; private set; } = MetadataImage.Empty with
    {
        Features = new(FeaturesImage.Empty.Levels.Add(FeatureName.MetadataVersion, MetadataVersion.LastWithZooKeeper.Level), (sbyte)MigrationState.ZooKeeper),
    };

    public TopicReader Topics => field ??= new(znodes, _errors, deletesTopics);

    public string? ClusterId { get; private set; }

    public ControllerClaim Controller { get; private set; } = ControllerClaim.Nobody;

    public int ControllerEpoch { get; private set; }

    /// <summary>How far a KRaft quorum has copied its log to ZooKeeper: -1 if not at all yet, null if no migration has begun.</summary>
    public long? MigratedOffset { get; private set; }

    /// <summary>The znodes that currently cannot be read, and why.</summary>
    public IEnumerable<string> Errors => _errors.Messages;

    /// <summary>Applies what has changed in the znodes since the last call.</summary>
    public void Read()
    {
        var changed = znodes.TakeChanged();
        foreach (string path in changed)
        {
            Apply(_errors.Try(path, () => Read(path, znodes[path]).ToList()) ?? []);
        }

        // Deleted topics come first, so that their ids are free.
        foreach (var topic in changed.GroupBy(TopicReader.TopicOf).Where(static paths => paths.Key is not null).OrderBy(paths => znodes[KafkaPaths.Topic(paths.Key!)] is not null))
        {
            Apply(Topics.Read(Image, topic.Key!, topic));
        }
    }

    private void Apply(List<IMetadataRecord> records) => Image = records.Count == 0 ? Image : Image.After(records.ConvertAll(static record => new VersionedRecord(record, 0)));

    private IEnumerable<IMetadataRecord> Read(string path, KnownZnode? node)
    {
        byte[]? data = node is { Data.Length: > 0 } ? node.Data : null;
        switch (path)
        {
            case KafkaPaths.ClusterId:
                ClusterId = data is null ? null : ClusterZnodes.ReadId(data);
                return [];
            case KafkaPaths.Controller:
                Controller = data is null ? ControllerClaim.Nobody : ControllerClaim.Read(data);
                return [];
            case KafkaPaths.ControllerEpoch:
                ControllerEpoch = data is null ? ControllerEpoch : ClusterZnodes.ReadEpoch(data);
                return [];
            case KafkaPaths.Migration:
                MigratedOffset = data is null ? null : ClusterZnodes.ReadMigratedOffset(data);
                return [];
            case KafkaPaths.ProducerIds:
                return data is null ? [] : [new ProducerIdsRecord { NextProducerId = ClusterZnodes.ReadNextProducerId(data) }];
        }

        return KafkaPaths.Split(path) switch
        {
            ["brokers", "ids", var name] when int.TryParse(name, out int id) => ReadBroker(id, node),
            ["config", "brokers", var name] => ImageDifference.Replace(
                Image,
                new ConfigResource(ConfigResourceType.Broker, name == KafkaPaths.Default ? "" : name),
                ConfigZnode.Read(node).ToDictionary(static value => value.Key, value => passwords.Decode(value.Key, value.Value))),
            ["config", "users" or "clients" or "ips", _] or ["config", "users", _, "clients", _] => ClientZnodes.Read(Image, path, node),
            ["kafka-acl", _, _] or ["kafka-acl-extended", "prefixed", _, _] => ReadAcls(path, node),
            ["delegation_token", "tokens", var id] when data is not null => [TokenZnode.Read(id, data)],
            ["delegation_token", "tokens", var id] when Image.DelegationTokens.Tokens.ContainsKey(id) => [new RemoveDelegationTokenRecord { TokenId = id }],
            _ => [],
        };
    }

    private IMetadataRecord[] ReadBroker(int id, KnownZnode? node) =>
        node is not null ? [BrokerZnode.Read(id, node)]
        : Image.Cluster.Broker(id) is { } gone ? [new UnregisterBrokerRecord { BrokerId = id, BrokerEpoch = gone.Epoch }]
        : [];

    private IMetadataRecord[] ReadAcls(string path, KnownZnode? node)
    {
        AccessControlEntryRecord[] acls = AclZnodes.Read(path, node);
        _aclIds.Remove(path, out Guid[]? before);
        if (acls.Length > 0)
        {
            _aclIds[path] = Array.ConvertAll(acls, static acl => acl.Id);
        }

        return [.. (before ?? []).Select(static id => new RemoveAccessControlEntryRecord { Id = id }), .. acls];
    }
}
