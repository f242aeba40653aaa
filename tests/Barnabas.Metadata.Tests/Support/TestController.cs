using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Support;

/// <summary>A controller whose decisions are committed at once, and the log that it would have written.</summary>
internal sealed class TestController
{
    public static readonly Guid Directory = new("11111111-2222-4333-8444-555555555555");

    public TestController(int brokers = 1, int seed = 1, bool isCombined = false, MetadataVersion? version = null, bool balancesLeaders = true)
    {
        Controller = new Controller(
            new ControllerOptions
            {
                NodeId = 1,
                ClusterId = "cluster",
                IsCombined = isCombined,
                QuorumNodeIds = [1],
                AutoLeaderRebalance = balancesLeaders,
                Inform = Notes.Add,
                Warn = Warnings.Add,
                BypassesSickBrokers = () => Vitals is not null,
            },
            new PermissiveConfigs(),
            new Random(seed));
        Apply(Controller.Activate(BootstrapRecords.Create(version ?? MetadataVersion.Latest), Context));
        for (int id = 1; id <= brokers; id++)
        {
            Start(id);
        }
    }

    private int _crashes = 1;

    public Controller Controller { get; }

    public MetadataImage Image => Controller.Image;

    public List<VersionedRecord> Log { get; } = [];

    public List<string> Notes { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>What all brokers send in their heartbeats. Without vitals, no broker is called sick.</summary>
    public Vitals? Vitals { get; set; }

    /// <summary>What each broker reports in its heartbeats. One without an entry cannot report, like Apache Kafka's.</summary>
    public Dictionary<int, List<LogReport>> Reports { get; } = [];

    /// <summary>The brokers that register as requiring two of three replicas by default. The others are like Apache Kafka's.</summary>
    public HashSet<int> WithDefaultMinInSync { get; } = [];

    public long NowMs { get; set; } = 1_000_000;

    public ControllerContext Context => new(NowMs, Log.Count);

    public T Apply<T>(ControllerResult<T> result)
    {
        if (result.Records.Count > 0)
        {
            // Through bytes, as a log would have them.
            VersionedRecord[] records = [.. result.Records.Select(r => MetadataRecordCodec.Decode(MetadataRecordCodec.Encode(r)))];
            Controller.Replay(records, Log.Count, 1, NowMs);
            Log.AddRange(records);
        }

        return result.Reply;
    }

    /// <summary>The directory that a broker registers with if the test names none.</summary>
    public static Guid DirectoryOf(int broker) => new(broker, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2);

    public BrokerRegistrationResponse Register(int id, Guid? incarnation = null, long previousEpoch = -1, string? rack = null, Guid[]? directories = null)
    {
        var request = new BrokerRegistrationRequest
        {
            BrokerId = id,
            ClusterId = "cluster",
            IncarnationId = incarnation ?? new Guid(id, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1),
            Rack = rack,
            PreviousBrokerEpoch = previousEpoch,
            LogDirs = [.. directories ?? [DirectoryOf(id)]],
            Listeners = [new BrokerRegistrationRequest.Listener { Name = "PLAINTEXT", Host = "localhost", Port = (ushort)(9091 + id) }],
        };
        foreach ((string name, VersionRange range) in SupportedFeatures.All)
        {
            request.Features.Add(new BrokerRegistrationRequest.Feature { Name = name, MinSupportedVersion = range.Min, MaxSupportedVersion = range.Max });
        }

        if (WithDefaultMinInSync.Contains(id))
        {
            request.Features.Add(new BrokerRegistrationRequest.Feature { Name = DefaultReplicas.MinInSyncFeature, MaxSupportedVersion = 1 });
            request.Features.Add(new BrokerRegistrationRequest.Feature { Name = DefaultFactor.Feature, MaxSupportedVersion = 1 });
        }

        return Apply(Controller.RegisterBroker(request, Context));
    }

    public BrokerHeartbeatResponse Heartbeat(int id, bool wantFence = false, bool wantShutDown = false, params Guid[] offline) => Apply(Controller.Heartbeat(
        new BrokerHeartbeatRequest
        {
            BrokerId = id,
            BrokerEpoch = Image.Cluster.Broker(id)!.Epoch,
            CurrentMetadataOffset = Log.Count,
            WantFence = wantFence,
            WantShutDown = wantShutDown,
            OfflineLogDirs = [.. offline],
            CordonedLogDirs = [],
            UnknownTaggedFields = FieldsOf(id),
        },
        Context));

    public void Start(int id, params Guid[] directories)
    {
        Assert.Equal(ErrorCode.None, Register(id, directories: directories.Length > 0 ? directories : null).ErrorCode);
        Assert.False(Heartbeat(id).IsFenced);
    }

    /// <summary>The broker asks to be fenced, as one does that cannot serve.</summary>
    public void Fence(int id) => Assert.True(Heartbeat(id, wantFence: true).IsFenced);

    /// <summary>The broker ends without a word, and its next process registers.</summary>
    public void Crash(int id)
    {
        LetExpire(id);
        Assert.Equal(ErrorCode.None, Register(id, new Guid(id, 1, 1, 1, 1, 1, 1, 1, 1, 1, (byte)++_crashes)).ErrorCode);
    }

    /// <summary>The broker sends no heartbeats, and the others do, until it is fenced.</summary>
    public void LetExpire(int id)
    {
        NowMs += Controller.Options.BrokerSessionTimeoutMs;
        foreach (BrokerRegistration other in Image.Cluster.Brokers.Values.Where(b => b.Id != id && !b.Fenced))
        {
            Heartbeat(other.Id);
        }

        Assert.True(Apply(Controller.FenceStaleBroker(Context)));
    }

    /// <summary>The leader of the topic's first partition reports these replicas as in sync.</summary>
    public ErrorCode ReportIsr(Guid topic, params int[] isr) => ReportIsrOf(topic, 0, isr);

    public ErrorCode ReportIsrOf(Guid topic, int index, int[] isr)
    {
        PartitionRegistration partition = Image.Topics.Partition(topic, index)!;
        var response = Apply(Controller.AlterPartition(new()
        {
            BrokerId = partition.Leader,
            BrokerEpoch = Image.Cluster.Broker(partition.Leader)!.Epoch,
            Topics =
            [
                new()
                {
                    TopicId = topic,
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = index,
                            LeaderEpoch = partition.LeaderEpoch,
                            PartitionEpoch = partition.PartitionEpoch,
                            NewIsrWithEpochs = [.. isr.Select(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = Image.Cluster.Broker(id)!.Epoch })],
                        },
                    ],
                },
            ],
        }));
        return response.Topics[0].Partitions[0].ErrorCode;
    }

    /// <summary>Sets min.insync.replicas.</summary>
    public void RequireInSync(ConfigResource resource, int replicas) => Configure(resource, "min.insync.replicas", $"{replicas}");

    /// <summary>Creates a topic with one partition on these brokers.</summary>
    public Guid Assign(string name, int[] replicas, params (string Name, string? Value)[] configs)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { PartitionIndex = 0, BrokerIds = [.. replicas] }],
            Configs = [.. configs.Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Name, Value = config.Value })],
        };
        var created = Assert.Single(Apply(Controller.CreateTopics(new CreateTopicsRequest { Topics = [topic] })).Topics);
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        return created.TopicId;
    }

    public CreateTopicsResponse.CreatableTopicResult Create(string name, int partitions = 1, short replicas = 1, params (string Name, string? Value)[] configs)
    {
        var topic = new CreateTopicsRequest.CreatableTopic { Name = name, NumPartitions = partitions, ReplicationFactor = replicas };
        foreach ((string key, string? value) in configs)
        {
            topic.Configs.Add(new CreateTopicsRequest.CreatableTopicConfig { Name = key, Value = value });
        }

        return Assert.Single(Apply(Controller.CreateTopics(new CreateTopicsRequest { Topics = [topic] })).Topics);
    }

    public void Configure(ConfigResource resource, string key, string value) => Assert.Equal(ErrorCode.None, Apply(Controller.IncrementalAlterConfigs(new()
    {
        Resources = [new() { ResourceType = (sbyte)resource.Type, ResourceName = resource.Name, Configs = [new() { Name = key, Value = value }] }],
    })).Responses[0].ErrorCode);

    /// <summary>Runs the elections that have become possible or due.</summary>
    public void ElectWhenDue()
    {
        while (Apply(Controller.ElectLeadersWhenDue(Context)))
        {
        }
    }

    /// <summary>The broker asks for questions, and answers them in a second heartbeat.</summary>
    public void Answer(int reporter, Func<LogQuestion, ReplicaLog> logOf)
    {
        var questions = SurveyField.QuestionsIn(Heartbeat(reporter).UnknownTaggedFields);
        Reports[reporter] = questions.ConvertAll(question => new LogReport(question, logOf(question)));
        Heartbeat(reporter);
        Reports[reporter] = [];
    }

    private List<RawTaggedField>? FieldsOf(int broker)
    {
        List<RawTaggedField>? fields = Reports.TryGetValue(broker, out var reports) ? SurveyField.Of(reports) : null;
        return Vitals is { } vitals ? SicknessField.With(fields, vitals) : fields;
    }
}
