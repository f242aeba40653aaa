using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Large;

/// <summary>
/// Dozens of brokers lose a rack, and later all their power. Each metadata record takes as long as thousands of real ones, so that
/// a few partitions cost as much as a real cluster's. The quorum must keep its leader, and no broker that runs may be fenced or called sick.
/// </summary>
internal sealed class LargeRun
{
    private const int Brokers = 24;
    private const int Topics = 4;
    private const int PartitionsOfTopic = 12;

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(90);

    private readonly Random _random;
    private readonly World _world;
    private readonly Machines _machines;

    /// <summary>The brokers that may be fenced or called sick, until they are unfenced again.</summary>
    private readonly HashSet<int> _excused = [];

    /// <summary>The newest metadata that any node has published.</summary>
    private MetadataImage _image = MetadataImage.Empty;

    private LargeRun(int seed, TextWriter? log)
    {
        _random = new Random(seed);
        Settings settings = Settings.Of(_random, Features.None) with { Brokers = Brokers, HasRacks = true };
        settings.Properties["min.insync.replicas"] = "2";
        _world = new World(new Trace(log)) { OnWarning = OnWarning };
        _world.Trace.Line(0, "world", $"seed {seed}, {settings}");
        var ledger = new Ledger(_world, MetadataHome.KRaft, []) { Observer = (_, change) => OnImage(change.Image) };
        _machines = new Machines(_world, ledger, settings, _random);
    }

    private static IEnumerable<int> Ids => Enumerable.Range(1, Brokers);

    private int Epoch => _image.Provenance.LastEpoch;

    private IEnumerable<PartitionRegistration> Partitions => _image.Topics.ById.Values.SelectMany(static topic => topic.Partitions);

    public static Outcome Run(int seed, TextWriter? log = null) => World.OnOwnThread(() => new LargeRun(seed, log).RunAll(seed));

    private Outcome RunAll(int seed)
    {
        Require(() => Ids.All(_image.Cluster.IsActive), "The brokers do not start.");
        CreateTopics();
        TimeSpan perRecord = TimeSpan.FromMilliseconds(_random.Next(50, 100));

        // The loss of a rack changes each partition less often.
        TimeSpan rack = Measure(3 * perRecord, () => LoseRack(isSilent: seed % 2 == 1));
        TimeSpan power = Measure(perRecord, CutPower);
        string work = $"{perRecord.TotalMilliseconds} ms a record, rack {rack.TotalSeconds:0} s, power {power.TotalSeconds:0} s";
        return new Outcome(seed, _world.Trace.Hash, work, Features.None, _world.Failure);
    }

    private void CreateTopics()
    {
        var request = new CreateTopicsRequest { TimeoutMs = Client.TimeoutMs };
        for (int i = 0; i < Topics; i++)
        {
            request.Topics.Add(new() { Name = $"topic{i}", NumPartitions = PartitionsOfTopic, ReplicationFactor = Machines.Count });
        }

        Client client = _machines.NewClient();
        client.Start(() => client.AskAsync(client.AnyNode(), ApiKey.CreateTopics, request));
        Require(() => _image.Topics.ById.Count == Topics, "The topics cannot be created.");
        _world.RunFor(TimeSpan.FromSeconds(1));
    }

    /// <summary>The active controller is in another rack. Silent brokers keep their connections, so only their sessions tell.</summary>
    private void LoseRack(bool isSilent)
    {
        int epoch = Epoch;
        int rack = Settings.RackOf(_machines[1].Controller + _random.Next(1, Machines.Count));
        int[] lost = [.. Ids.Where(id => Settings.RackOf(id) == rack)];
        _excused.UnionWith(lost);
        foreach (Node node in lost.Select(id => _machines[id]))
        {
            node.Rest(2 * Recovery);
            if (isSilent)
            {
                node.Pause(2 * Recovery);
            }
            else
            {
                node.Kill();
            }
        }

        Require(
            () => Epoch > epoch || (!lost.Any(_image.Cluster.IsActive) && Partitions.All(HasLeader)),
            "The partitions do not get new leaders after the loss of a rack.");
        RequireEpoch(epoch, "the loss of a rack");
    }

    private void CutPower()
    {
        int before = Epoch;
        Dictionary<int, long> registered = Ids.ToDictionary(static id => id, id => _image.Cluster.Broker(id)?.Epoch ?? -1);
        _excused.UnionWith(Ids);
        _machines.KillAll();
        foreach (int id in Ids)
        {
            _machines[id].Rest(TimeSpan.FromSeconds(2 * _random.NextDouble()));
        }

        Require(() => Epoch > before, "The quorum commits nothing after a power failure.");
        int epoch = Epoch;
        Require(
            () => Epoch > epoch || (Ids.All(IsBack) && Partitions.All(HasLeader)),
            "The partitions do not get leaders after a power failure.");
        RequireEpoch(epoch, "a power failure");

        bool IsBack(int id) => _image.Cluster.IsActive(id) && _image.Cluster.Broker(id)!.Epoch > registered[id];
    }

    private bool HasLeader(PartitionRegistration partition) => _image.Cluster.IsActive(partition.Leader);

    private void OnImage(MetadataImage image)
    {
        if (image.Provenance.LastOffset <= _image.Provenance.LastOffset)
        {
            return;
        }

        foreach (BrokerRegistration broker in image.Cluster.Brokers.Values)
        {
            bool wasFenced = _image.Cluster.Broker(broker.Id)?.Fenced != false;
            if (wasFenced && !broker.Fenced)
            {
                _excused.Remove(broker.Id);
            }
            else if (!wasFenced && broker.Fenced && !_excused.Contains(broker.Id))
            {
                _world.Fail($"Broker {broker.Id} was fenced, although it runs.");
            }
        }

        _image = image;
    }

    private void OnWarning(string node, string text)
    {
        if (text.Split(' ') is ["Broker", var broker, "is", "sick:", ..] && int.TryParse(broker, out int id) && !_excused.Contains(id))
        {
            _world.Fail($"{node} accuses a healthy broker: {text}");
        }
    }

    private void RequireEpoch(int epoch, string fault)
    {
        if (Epoch != epoch)
        {
            _world.Fail($"The quorum has deposed its leader of epoch {epoch} after {fault}.");
        }
    }

    private TimeSpan Measure(TimeSpan perRecord, Action phase)
    {
        _world.TimePerRecord = perRecord;
        long began = _world.Now;
        if (_world.Failure is null)
        {
            phase();
        }

        return new TimeSpan(_world.Now - began);
    }

    private void Require(Func<bool> condition, string otherwise)
    {
        if (!_world.Poll(Recovery, condition))
        {
            _world.Fail(otherwise);
        }
    }
}
