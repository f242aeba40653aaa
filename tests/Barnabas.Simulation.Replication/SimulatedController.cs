using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Simulation.Replication;

/// <summary>The real controller over a quorum that never fails: what it decides is committed at once. Brokers learn of it later, see <see cref="MetadataReader"/>.</summary>
internal sealed class SimulatedController : SimulatedProcess
{
    private const int ProcessId = 0;
    private const int TickInterval = 250;
    private const int LateCopy = 3000;

    private readonly SimulatedCluster _cluster;
    private readonly Controller _controller;

    public SimulatedController(SimulatedCluster cluster, Random random)
        : base(ProcessId, cluster.Events)
    {
        _cluster = cluster;
        _controller = new(
            new()
            {
                NodeId = 1000,
                ClusterId = SimulatedCluster.ClusterId,
                QuorumNodeIds = [1000],
                MinInSyncReplicas = cluster.Settings.MinInSync,
                BrokerSessionTimeoutMs = cluster.Settings.SessionTimeout,
                UncleanLeaderElection = cluster.Mistake == Mistake.ElectAnyReplica,
                BypassesSickBrokers = () => cluster.Settings.Has(Situations.SickBrokers),
            },
            new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1000" })),
            random);
        Begin();
        var bootstrap = BootstrapRecords.Create(cluster.Settings.MetadataVersion);
        Decide((controller, context) => controller.Activate(
            cluster.Settings.HasElr ? bootstrap : [.. bootstrap.Where(static record => record.Message is not FeatureLevelRecord { Name: FeatureName.EligibleLeaderReplicasVersion })],
            context));
        In(TickInterval, Tick);
    }

    public MetadataImage Image => _controller.Image;

    /// <summary>Everything that was decided.</summary>
    public List<MetadataBatch> Log { get; } = [];

    private ControllerContext Context => new(Events.Now, Log.Count == 0 ? 0 : Log[^1].EndOffset);

    public T Decide<T>(Func<Controller, ControllerContext, ControllerResult<T>> decide)
    {
        var decision = decide(_controller, Context);
        if (decision.Records.Count > 0)
        {
            Commit(decision.Records);
        }

        return decision.Reply;
    }

    /// <summary>Another node becomes the active controller. It knows all records, but has not heard from any broker yet.</summary>
    public void FailOver()
    {
        _cluster.Trace.Add(Id, "fails over");
        Decide(static (controller, context) => controller.Activate([], context));
    }

    public AlterPartitionResponse AlterPartition(AlterPartitionRequest request)
    {
        if (_cluster.Mistake == Mistake.TrustStaleEpoch)
        {
            In(LateCopy, () => AlterAsIfCurrent(request));
        }

        return Decide((controller, _) => controller.AlterPartition(request));
    }

    public void ElectPreferredLeader(int partition) =>
        Decide((controller, _) => controller.ElectLeaders(new() { TopicPartitions = [new() { Topic = SimulatedCluster.Topic, Partitions = [partition] }] }));

    /// <summary>Moves a partition, or cancels its move if there is no target.</summary>
    public void Reassign(int partition, List<int>? target) => Decide((controller, _) => controller.AlterPartitionReassignments(
        new() { Topics = [new() { Name = SimulatedCluster.Topic, Partitions = [new() { PartitionIndex = partition, Replicas = target }] }] }));

    public void CreateTopic(int[][] replicas)
    {
        var created = Decide((controller, _) => controller.CreateTopics(new()
        {
            Topics =
            [
                new()
                {
                    Name = SimulatedCluster.Topic,
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [.. replicas.Select(static (brokers, index) => new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = index, BrokerIds = [.. brokers] })],
                },
            ],
        }));
        if (created.Topics[0].ErrorCode != ErrorCode.None)
        {
            throw new InvariantException($"no topic: {created.Topics[0].ErrorMessage}");
        }
    }

    protected override void Check() => _cluster.Check();

    /// <summary>A copy of a request arrives when much has changed, and its epochs do not count.</summary>
    private void AlterAsIfCurrent(AlterPartitionRequest request)
    {
        request.BrokerEpoch = Image.Cluster.Broker(request.BrokerId)!.Epoch;
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                var current = Image.Topics.Partition(topic.TopicId, partition.PartitionIndex)!;
                (partition.LeaderEpoch, partition.PartitionEpoch) = (current.LeaderEpoch, current.PartitionEpoch);
                partition.NewIsrWithEpochs.ForEach(static member => member.BrokerEpoch = -1);
            }
        }

        Decide((controller, _) => controller.AlterPartition(request));
    }

    private void Tick()
    {
        while (Decide(static (controller, context) => controller.FenceStaleBroker(context)))
        {
        }

        ReviewSickness();
        Decide(static (controller, context) => controller.ElectLeadersWhenDue(context));
        In(TickInterval, Tick);
    }

    private void ReviewSickness()
    {
        var before = Image.Topics.Find(SimulatedCluster.Topic)?.Partitions ?? [];
        Decide(static (controller, context) => controller.Sickness.Review(controller.Image, context));
        foreach (var (index, old) in before.Index())
        {
            var isr = Image.Topics.Partition(SimulatedCluster.Topic, index)!.Isr;
            if (isr.Length < Math.Min(old.Isr.Length, _cluster.Settings.MinAfterBypass))
            {
                throw new InvariantException($"the controller leaves only {string.Join(',', isr)} in the ISR of partition {index}");
            }
        }
    }

    private void Commit(IReadOnlyList<VersionedRecord> decided)
    {
        bool isFencing = decided.Any(static record => record.Message is BrokerRegistrationChangeRecord { Fenced: > 0 });
        VersionedRecord[] records = _cluster.Mistake == Mistake.KeepFencedInIsr && isFencing
            ? [.. decided.Where(static record => record.Message is not PartitionChangeRecord)]
            : [.. decided];
        if (_cluster.Mistake == Mistake.TrustNewReplicas)
        {
            foreach (var move in records.Select(static record => record.Message).OfType<PartitionChangeRecord>().Where(static change => change.AddingReplicas is [_, ..]))
            {
                move.Isr = [.. (move.Isr ?? [.. _cluster.Registered(move.PartitionId).Isr]).Union(move.AddingReplicas!.Where(Image.Cluster.IsActive))];
            }
        }

        var batch = new MetadataBatch(records, Context.NextOffset, Events.Now);
        _controller.Replay(batch.Records, batch.BaseOffset, 1, batch.Time);
        Log.Add(batch);
        foreach (var record in records)
        {
            _cluster.Trace.Add(Id, record.Message.GetType().Name, batch.BaseOffset);
            _cluster.Trace.Explain(record.Message);
        }

        _cluster.OnMetadata();
    }
}
