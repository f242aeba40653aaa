using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Support;

/// <summary>A controller to which random things happen: brokers come and go, leaders report ISRs, topics are created and deleted. The seed decides everything.</summary>
internal sealed class RandomCluster
{
    private const int Brokers = 6;

    private readonly Random _random;
    private readonly TestController _controller;
    private readonly Dictionary<int, long> _cleanEpochs = [];
    private int _incarnations;
    private int _topics;

    public RandomCluster(int seed)
    {
        _random = new Random(seed);
        _controller = new TestController(brokers: 3, seed);
        if (_random.Next(3) == 0)
        {
            _controller.Apply(_controller.Controller.UpdateFeatures(
                new() { FeatureUpdates = [new() { Feature = FeatureName.EligibleLeaderReplicasVersion, MaxVersionLevel = 0, UpgradeType = 2 }] }, 2));
        }

        Create();
    }

    public TestController Controller => _controller;

    public MetadataImage Image => _controller.Image;

    /// <summary>Whether the replica's broker is active and its directory online.</summary>
    public static bool CanServe(MetadataImage image, PartitionRegistration partition, int replica) =>
        image.Cluster.IsActive(replica) && image.Cluster.Broker(replica)!.IsOnline(partition.DirectoryOf(replica));

    /// <summary>Lets one thing happen, and says what.</summary>
    public string Step()
    {
        int broker = _random.Next(1, Brokers + 1);
        BrokerRegistration? registration = Image.Cluster.Broker(broker);
        switch (_random.Next(17))
        {
            case 0:
                return Create();
            case 1 when Image.Topics.ById.Count > 3:
                string topic = Image.Topics.ByName.Keys.Order(StringComparer.Ordinal).First();
                _controller.Apply(_controller.Controller.DeleteTopics(new() { TopicNames = [topic] }, 6));
                return $"delete {topic}";
            case 2 when registration is { Fenced: false }:
                _controller.Heartbeat(broker, wantFence: true);
                return $"fence {broker}";
            case 3 when registration is { Fenced: false }:
                return ShutDown(broker);
            case 4 when registration is { Fenced: false }:
                _controller.LetExpire(broker);
                return $"broker {broker} is silent";
            case 5 when registration is not null:
                _controller.Apply(_controller.Controller.UnregisterBroker(new() { BrokerId = broker }));
                return $"unregister {broker}";
            case 6 when registration is { Fenced: false, Directories.Length: > 1 }:
                _controller.Heartbeat(broker, offline: registration.Directories[_random.Next(2)]);
                return $"broker {broker} loses a directory";
            case 7 or 8 when registration is null or { Fenced: true }:
                return Start(broker);
            case 9:
                return Move();
            case 10:
                _controller.Apply(_controller.Controller.ElectLeaders(new() { TopicPartitions = null, ElectionType = (sbyte)_random.Next(2) }));
                return "elect leaders";
            case 11:
                return RequireInSync();
            default:
                return ReportIsr();
        }
    }

    /// <summary>Like <see cref="Step"/>, with more crashes, with brokers that may report their logs, and with time that passes.</summary>
    public string StepWithReports()
    {
        int broker = _random.Next(1, Brokers + 1);
        bool isRunning = Image.Cluster.Broker(broker) is { Fenced: false };
        switch (_random.Next(12))
        {
            case 0 or 1 or 2 when isRunning:
                int salt = _random.Next();
                _controller.Reports[broker] = [];
                _controller.Answer(broker, question => LogOf((salt ^ (7 * question.BrokerId) ^ question.Partition) % 8));
                return $"broker {broker} reports";
            case 3 when isRunning:
                _controller.Reports.Remove(broker);
                _controller.Heartbeat(broker);
                return $"broker {broker} no longer reports";
            case 4 or 5 when isRunning:
                _controller.LetExpire(broker);
                return $"broker {broker} crashes";
            case 0 or 1 or 2 or 3 when !isRunning:
                return Start(broker);
            case 6:
                _controller.NowMs += _random.Next(4000);
                return "time passes";
            case 7:
                string topic = Image.Topics.ByName.Keys.Order(StringComparer.Ordinal).Last();
                _controller.Configure(ConfigResource.Topic(topic), "unclean.leader.election.enable", _random.Next(4) == 0 ? "true" : "false");
                return $"configure {topic}";
            default:
                return Step();
        }
    }

    private static ReplicaLog LogOf(int kind) => kind switch
    {
        0 => ReplicaLog.Unreadable,
        1 => ReplicaLog.Gone,
        _ => new ReplicaLog(10 * (kind / 2), [(0, 0)]),
    };

    private string Create()
    {
        string name = $"t{_topics++}";
        int alive = Image.Cluster.Brokers.Values.Count(static broker => !broker.InControlledShutdown);
        if (alive > 0)
        {
            _controller.Create(
                name,
                _random.Next(1, 6),
                (short)_random.Next(1, Math.Min(alive, 4) + 1),
                ("min.insync.replicas", $"{_random.Next(1, 4)}"),
                ("unclean.leader.election.enable", _random.Next(4) == 0 ? "true" : "false"));
        }

        return $"create {name}";
    }

    private string RequireInSync()
    {
        string topic = Image.Topics.ByName.Keys.Order(StringComparer.Ordinal).ElementAt(_random.Next(Image.Topics.ById.Count));
        int replicas = _random.Next(1, 4);
        _controller.RequireInSync(ConfigResource.Topic(topic), replicas);
        return $"{topic} needs {replicas} in sync";
    }

    private string Start(int broker)
    {
        Guid[] directories = _random.Next(2) == 0 ? [TestController.DirectoryOf(broker)] : [TestController.DirectoryOf(broker), TestController.DirectoryOf(broker + 100)];
        var registered = _controller.Register(
            broker, new Guid(broker, 1, 1, 0, 0, 0, 0, 0, 0, (byte)(_incarnations / 256), (byte)_incarnations++), _cleanEpochs.GetValueOrDefault(broker, -1), directories: directories);
        if (registered.ErrorCode == ErrorCode.None)
        {
            _cleanEpochs.Remove(broker);
            _controller.Heartbeat(broker);
        }

        return $"start {broker}";
    }

    private string ShutDown(int broker)
    {
        while (!_controller.Heartbeat(broker, wantShutDown: true).ShouldShutDown)
        {
            foreach (BrokerRegistration other in Image.Cluster.Brokers.Values.Where(other => other is { Fenced: false, InControlledShutdown: false }))
            {
                _controller.Heartbeat(other.Id);
            }
        }

        _cleanEpochs[broker] = Image.Cluster.Broker(broker)!.Epoch;
        return $"shut down {broker}";
    }

    /// <summary>Moves a partition to other brokers, or cancels a move.</summary>
    private string Move()
    {
        var topic = Image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal).ElementAtOrDefault(_random.Next(Image.Topics.ById.Count));
        int[] brokers = [.. Image.Cluster.Brokers.Keys];
        if (topic is null || brokers.Length == 0)
        {
            return "nothing";
        }

        _random.Shuffle(brokers);
        List<int>? target = _random.Next(4) == 0 ? null : [.. brokers.Take(_random.Next(1, 4))];
        int id = _random.Next(topic.Partitions.Length);
        _controller.Apply(_controller.Controller.AlterPartitionReassignments(
            new() { Topics = [new() { Name = topic.Name, Partitions = [new() { PartitionIndex = id, Replicas = target }] }] }));
        return $"move {topic.Name}-{id} to {(target is null ? "where it was" : string.Join(',', target))}";
    }

    /// <summary>The leader of a partition has seen some replicas fall behind, and others catch up.</summary>
    private string ReportIsr()
    {
        var led = Image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(static topic => topic.Partitions.Select((partition, id) => (Topic: topic, Id: id, Partition: partition)))
            .Where(static led => led.Partition.Leader >= 0)
            .ToArray();
        if (led.Length == 0)
        {
            return "nothing";
        }

        var (topic, id, partition) = led[_random.Next(led.Length)];
        int[] isr = [.. partition.Replicas.Where(replica => replica == partition.Leader || (CanServe(Image, partition, replica) && _random.Next(2) == 0))];
        Assert.True(_controller.ReportIsrOf(topic.Id, id, isr) is ErrorCode.None or ErrorCode.NewLeaderElected);
        return $"{topic.Name}-{id} has isr {string.Join(',', isr)}";
    }
}
