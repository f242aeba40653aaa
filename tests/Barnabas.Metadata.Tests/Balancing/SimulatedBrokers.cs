using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Balancing;

/// <summary>The real controller, with models of brokers that copy bytes, keep settings and respond to the balancer.</summary>
internal sealed class SimulatedBrokers
{
    public const int Count = 6;
    public const int MinIsr = 2;

    private const long Capacity = 1000 * Sketch.GiB;

    private readonly Dictionary<string, long> _sizes = [];
    private readonly Dictionary<(string Topic, int Broker), long> _logs = [];

    /// <summary>The early topics are created with the default factor when only the first broker has started.</summary>
    public SimulatedBrokers(Random random, int earlyTopics = 0)
    {
        Start(1);
        for (int index = 0; index < earlyTopics; index++)
        {
            string name = $"early.{index}";
            Quorum.Create(name, replicas: -1);
            _sizes[name] = random.Next(1, 12) * Sketch.GiB / 2;
            _logs[(name, 1)] = _sizes[name];
        }

        for (int id = 2; id <= Count; id++)
        {
            Start(id);
        }

        for (int index = 0; index < 10; index++)
        {
            string name = $"t.{index}";
            int[] replicas = [.. Enumerable.Range(1, Count - 2).OrderBy(_ => random.Next()).Take(3)];
            Quorum.Assign(name, replicas, ("min.insync.replicas", $"{MinIsr}"));
            _sizes[name] = random.Next(1, 12) * Sketch.GiB / 2;
            Array.ForEach(replicas, id => _logs[(name, id)] = _sizes[name]);
        }

        Seen = Quorum.Image;

        void Start(int id)
        {
            Quorum.Register(id, rack: $"r{id % 3}");
            Quorum.Heartbeat(id);
        }
    }

    public TestController Quorum { get; } = new(brokers: 0);

    /// <summary>The brokers' metadata, which is behind the controller's.</summary>
    public MetadataImage Seen { get; private set; }

    public Dictionary<(string Resource, string Key), string> Settings { get; } = [];

    public HashSet<int> Full { get; } = [];

    public int Reassignments { get; private set; }

    public IEnumerable<TopicImage> Topics => _sizes.Keys.Select(name => Quorum.Image.Topics.Find(name)!);

    public bool IsUp(int id) => !Quorum.Image.Cluster.Broker(id)!.Fenced;

    /// <summary>Followers copy a piece, and join the ISR when they have everything.</summary>
    public void Replicate()
    {
        Seen = Quorum.Image;
        foreach (TopicImage topic in Topics)
        {
            PartitionRegistration p = topic.Partitions[0];
            foreach (int id in Enumerable.Range(1, Count).Except(p.Replicas))
            {
                _logs.Remove((topic.Name, id));
            }

            List<int> isr = [.. p.Isr];
            foreach (int id in p.Replicas.Except(p.Isr).Where(id => IsUp(id) && p.Leader >= 0))
            {
                long bytes = _logs.GetValueOrDefault((topic.Name, id)) + (Full.Contains(id) ? 0 : Sketch.GiB / 2);
                _logs[(topic.Name, id)] = Math.Min(bytes, _sizes[topic.Name]);
                isr.AddRange(bytes > _sizes[topic.Name] ? [id] : []);
            }

            if (isr.Count > p.Isr.Length)
            {
                Checked(() => Quorum.ReportIsr(topic.Id, [.. isr]));
            }
        }
    }

    public object Respond(int broker, IRequest request) => request switch
    {
        MetadataRequest => Metadata(),
        DescribeClusterRequest => new DescribeClusterResponse(),
        ListOffsetsRequest => new ListOffsetsResponse(),
        DescribeLogDirsRequest => LogDirs(broker),
        DescribeConfigsRequest describe => new DescribeConfigsResponse { Results = describe.Resources.ConvertAll(Describe) },
        IncrementalAlterConfigsRequest alter => Alter(alter),
        ListPartitionReassignmentsRequest list => Quorum.Apply(Quorum.Controller.ListPartitionReassignments(list)),
        ElectLeadersRequest { ElectionType: 0 } elect => Checked(() => Quorum.Apply(Quorum.Controller.ElectLeaders(elect))),
        AlterPartitionReassignmentsRequest move => Reassign(move),
        _ => throw new InvalidOperationException($"The balancer has sent {request.ApiKey}."),
    };

    private AlterPartitionReassignmentsResponse Reassign(AlterPartitionReassignmentsRequest request)
    {
        Reassignments += request.Topics.Count;
        return Checked(() => Quorum.Apply(Quorum.Controller.AlterPartitionReassignments(request)));
    }

    /// <summary>Only a fault may take a partition below its minimum, and only growth may change its replication factor.</summary>
    private T Checked<T>(Func<T> change)
    {
        TopicImage[] before = [.. Topics];
        T result = change();
        foreach (var (topic, now) in before.Zip(Topics, static (a, b) => (a, b.Partitions[0])))
        {
            PartitionRegistration old = topic.Partitions[0];
            int factor = topic.HasDefaultFactor ? Math.Min(EffectiveMinimum.FactorOf(old), 3) : 3;
            Assert.InRange(now.Isr.Length, Math.Min(old.Isr.Length, DefaultReplicas.MinInSyncOf(factor)), Count);
            Assert.InRange(now.Replicas.Length - now.RemovingReplicas.Length, factor, 3);
        }

        return result;
    }

    private MetadataResponse Metadata()
    {
        int[] up = [.. Enumerable.Range(1, Count).Where(id => !Seen.Cluster.Broker(id)!.Fenced)];
        var response = new MetadataResponse { ControllerId = up.FirstOrDefault(-1) };
        response.Brokers.AddRange(up.Select(static id => new MetadataResponse.MetadataResponseBroker { NodeId = id, Rack = $"r{id % 3}" }));
        foreach (string name in _sizes.Keys)
        {
            PartitionRegistration p = Seen.Topics.Find(name)!.Partitions[0];
            response.Topics.Add(new MetadataResponse.MetadataResponseTopic
            {
                Name = name,
                Partitions =
                    [new() { LeaderId = p.Leader, ReplicaNodes = [.. p.Replicas], IsrNodes = [.. p.Isr], OfflineReplicas = [.. p.Replicas.Except(up)] }],
            });
        }

        return response;
    }

    private DescribeLogDirsResponse LogDirs(int broker)
    {
        var logs = _logs.Where(log => log.Key.Broker == broker).ToList();
        long free = Full.Contains(broker) ? 0 : Capacity - logs.Sum(static log => log.Value);
        var topics = logs.ConvertAll(static log =>
            new DescribeLogDirsResponse.DescribeLogDirsTopic { Name = log.Key.Topic, Partitions = [new() { PartitionSize = log.Value }] });
        return new() { Results = [new() { LogDir = "/data", TotalBytes = Capacity, UsableBytes = free, Topics = topics }] };
    }

    private DescribeConfigsResponse.DescribeConfigsResult Describe(DescribeConfigsRequest.DescribeConfigsResource resource) => new()
    {
        ResourceName = resource.ResourceName,
        Configs =
        [
            new() { Name = "min.insync.replicas", Value = $"{MinIsr}" },
            .. Settings.Where(pair => pair.Key.Resource == resource.ResourceName).Select(static pair =>
                new DescribeConfigsResponse.DescribeConfigsResourceResult { Name = pair.Key.Key, Value = pair.Value, ConfigSource = 2 }),
        ],
    };

    private IncrementalAlterConfigsResponse Alter(IncrementalAlterConfigsRequest request)
    {
        foreach (var (key, change) in request.Resources.SelectMany(static r => r.Configs, static (r, c) => ((r.ResourceName, c.Name), c)))
        {
            string[] items = Settings.Remove(key, out string? old) ? old.Split(',') : [];
            string? value = (SettingChanges.Operation)change.ConfigOperation switch
            {
                SettingChanges.Operation.Append => string.Join(',', items.Union(change.Value!.Split(','))),
                SettingChanges.Operation.Subtract => string.Join(',', items.Except(change.Value!.Split(','))),
                _ => change.Value,
            };
            if (!string.IsNullOrEmpty(value))
            {
                Settings[key] = value;
            }
        }

        return new() { Responses = [new() { ErrorCode = ErrorCode.None }] };
    }
}
