using Barnabas.Metadata.Control.Cluster;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Control.Features;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control;

/// <summary>
/// The active controller as a state machine. Each request method decides on records and a reply but changes nothing; only <see cref="Replay"/> changes
/// metadata. The surrounding loop appends the records, replays them, and sends the reply once they are committed. Owned by one loop; the images that it returns
/// are immutable.
/// </summary>
internal sealed class Controller
{
    private readonly BrokerSessions _sessions;
    private readonly TopicControl _topics;
    private readonly TopicDeletion _deletion;
    private readonly TopicSuccession _succession;
    private readonly PartitionControl _partitions;
    private readonly IsrControl _isrs;
    private readonly ElectionControl _elections;
    private readonly ReassignmentControl _reassignments;
    private readonly DirectoryControl _directories;
    private readonly ConfigControl _configs;
    private readonly FeatureControl _features;
    private readonly ClusterControl _cluster;
    private readonly HeartbeatControl _heartbeats;
    private readonly AclControl _acls;
    private readonly ClockEpochs _epochs = new();
    private readonly MetadataReplay _replay = new();
    private readonly PartitionIndex _index = new();
    private long? _tokensCheckedMs;

    public Controller(ControllerOptions options, IConfigValidator validator, Random random)
    {
        var assignment = new ReplicaAssignment(options.MaxReplicationFactor, random);
        var waiting = new WaitingPartitions(_index);
        var survey = new LogSurvey(waiting);
        var electionLog = new ElectionLog(options);
        _sessions = new BrokerSessions(options.BrokerSessionTimeoutMs);
        var sick = new SickBrokers(_sessions);
        var rules = new PartitionRules(options, survey, _epochs, electionLog) { IsSick = sick.IsSick };
        var leadership = new PartitionLeadership(options, rules, _index);
        _configs = new ConfigControl(validator);
        _topics = new TopicControl(options, _configs, validator, assignment, random);
        _deletion = new TopicDeletion(options);
        _succession = new TopicSuccession(_topics, _deletion, assignment);
        _partitions = new PartitionControl(assignment, _epochs);
        _isrs = new IsrControl(rules);
        _elections = new ElectionControl(options, rules, _index);
        _reassignments = new ReassignmentControl(rules, assignment, _configs.TopicDefaults);
        _directories = new DirectoryControl(rules, leadership);
        _features = new FeatureControl(options);
        _cluster = new ClusterControl(options, _sessions, leadership, _epochs);
        _heartbeats = new HeartbeatControl(options, _sessions, leadership);
        _acls = new AclControl(random);
        Recovery = new RecoveryControl(options, rules, survey, _index, waiting, electionLog);
        Sickness = new SicknessControl(options, sick, rules, _elections, _index);
        Repairs = new LeaderRepair(rules);
        Migration = new MigrationControl(options, Repairs);
        Options = options;
    }

    public ControllerOptions Options { get; }

    /// <summary>The metadata after every replayed record, committed or not.</summary>
    public MetadataImage Image => _replay.Image;

    internal RecoveryControl Recovery { get; }

    internal SicknessControl Sickness { get; }

    internal LeaderRepair Repairs { get; }

    internal MigrationControl Migration { get; }

    /// <summary>
    /// Applies a batch of records that was appended or read from the log. Returns the change to publish, see <see cref="MetadataReplay.Replay"/>.
    /// </summary>
    public MetadataChange? Replay(IReadOnlyList<VersionedRecord> records, long baseOffset, int epoch, long timestamp)
    {
        MetadataChange? change = _replay.Replay(records, baseOffset, epoch, timestamp);
        if (change is { } replayed)
        {
            _index.OnReplayed(replayed);
        }

        return change;
    }

    /// <summary>Replaces the state: with an earlier one if replayed records could not be committed, or with a snapshot's.</summary>
    public void Reset(MetadataImage image)
    {
        _replay.Reset(image);
        _sessions.Clear();
    }

    /// <summary>Replaces the state with what is committed, before this node becomes the active controller.</summary>
    public void Reset(MetadataReplay committed)
    {
        _replay.Reset(committed);
        _sessions.Clear();
    }

    /// <summary>
    /// Called on becoming leader. Writes the bootstrap records to an empty log, in a metadata transaction if the version allows it, and aborts a
    /// transaction that an earlier controller left open. Every broker that is not fenced gets a fresh session.
    /// </summary>
    public ControllerResult<bool> Activate(IReadOnlyList<VersionedRecord> bootstrap, ControllerContext context)
    {
        _elections.Restart(context.MonotonicMs);
        _epochs.OnStart(context.NowMs);
        Recovery.Restart();
        Sickness.Restart();
        _sessions.Clear();
        foreach (BrokerRegistration broker in Image.Cluster.Brokers.Values.Where(static broker => !broker.Fenced))
        {
            _sessions.Touch(broker.Id, context.MonotonicMs);
        }

        if (!_replay.IsEmpty)
        {
            return _replay.InTransaction
                ? ControllerResults.Of([new VersionedRecord(new AbortTransactionRecord { Reason = "Controller failover" }, 0)], true)
                : ControllerResults.Reply(true);
        }

        var records = new List<VersionedRecord>();
        MetadataImage bootstrapped = Image.After(bootstrap);
        bool transactional = bootstrapped.Features.MetadataVersion.SupportsMetadataTransactions;
        if (_replay.InTransaction)
        {
            records.Add(new VersionedRecord(new AbortTransactionRecord { Reason = "Controller failover" }, 0));
        }

        if (transactional)
        {
            records.Add(new VersionedRecord(new BeginTransactionRecord { Name = "Bootstrap records" }, 0));
        }

        records.AddRange(bootstrap);
        if (bootstrapped.Features.IsElrEnabled)
        {
            ConfigControl.AddElrSafetyRecords(bootstrapped, Options.MinInSyncReplicas, records);
        }

        if (transactional)
        {
            records.Add(new VersionedRecord(new EndTransactionRecord(), 0));
        }

        return ControllerResults.Of(records, true);
    }

    public ControllerResult<AlterPartitionResponse> AlterPartition(AlterPartitionRequest request) => _isrs.Alter(Image, request);

    public ControllerResult<ElectLeadersResponse> ElectLeaders(ElectLeadersRequest request) => _elections.Elect(Image, request);

    /// <summary>Call this periodically. The reply says whether elections were due; if so, call again, because there may be more.</summary>
    public ControllerResult<bool> ElectLeadersWhenDue(ControllerContext context) =>
        Recovery.Review(Image, context.MonotonicMs) is [_, ..] records
            ? ControllerResults.InBatches(records, true)
            : _elections.ElectWhenDue(Image, context);

    public ControllerResult<AlterPartitionReassignmentsResponse> AlterPartitionReassignments(AlterPartitionReassignmentsRequest request) =>
        _reassignments.Alter(Image, request);

    public ControllerResult<ListPartitionReassignmentsResponse> ListPartitionReassignments(ListPartitionReassignmentsRequest request) =>
        ControllerResults.Reply(ReassignmentControl.List(Image, request));

    public ControllerResult<AssignReplicasToDirsResponse> AssignReplicasToDirectories(AssignReplicasToDirsRequest request) => _directories.Assign(Image, request);

    public ControllerResult<IncrementalAlterConfigsResponse> IncrementalAlterConfigs(IncrementalAlterConfigsRequest request) =>
        TopicConditions.Intercept(Image, request) ?? _configs.IncrementalAlter(Image, request);

    public ControllerResult<AlterConfigsResponse> AlterConfigs(AlterConfigsRequest request) => _configs.Alter(Image, request);

    public ControllerResult<UpdateFeaturesResponse> UpdateFeatures(UpdateFeaturesRequest request, short version) =>
        _features.Update(Image, request, version);

    public ControllerResult<BrokerRegistrationResponse> RegisterBroker(BrokerRegistrationRequest request, ControllerContext context) =>
        _cluster.Register(Image, request, context);

    public ControllerResult<UnregisterBrokerResponse> UnregisterBroker(UnregisterBrokerRequest request) => _cluster.Unregister(Image, request);

    public ControllerResult<ControllerRegistrationResponse> RegisterController(ControllerRegistrationRequest request) =>
        ClusterControl.RegisterController(Image, request);

    public ControllerResult<BrokerHeartbeatResponse> Heartbeat(BrokerHeartbeatRequest request, ControllerContext context)
    {
        if (Image.Cluster.Broker(request.BrokerId)?.Epoch != request.BrokerEpoch)
        {
            return _heartbeats.Heartbeat(Image, request, context);
        }

        // First, because unfencing the broker leads to elections, which depend on whether it reports logs.
        List<LogReport>? reports = SurveyField.ReportsIn(request.UnknownTaggedFields);
        Recovery.Survey.Receive(Image, request.BrokerId, reports);
        var result = _heartbeats.Heartbeat(Image, request, context);
        result = reports is null ? result : Recovery.AfterHeartbeat(Image, request.BrokerId, result, context.MonotonicMs);
        Sickness.OnHeartbeat(Image, request, result.Reply, context);
        return result;
    }

    /// <summary>Call this periodically. The reply says whether a broker was fenced; if so, call again.</summary>
    public ControllerResult<bool> FenceStaleBroker(ControllerContext context) => _heartbeats.FenceStaleBroker(Image, context);

    /// <summary>Fences the broker registered with that epoch, because its process has exited.</summary>
    public ControllerResult<bool> FenceEndedBroker(int brokerId, long epoch) => _heartbeats.FenceEndedBroker(Image, brokerId, epoch);

    public ControllerResult<AllocateProducerIdsResponse> AllocateProducerIds(AllocateProducerIdsRequest request) =>
        ProducerIdControl.Allocate(Image, request);

    internal ControllerResult<CreateTopicsResponse> CreateTopics(CreateTopicsRequest request, PartitionAdmission? admit = null) =>
        TopicSuccession.Handles(Image, request)
            ? _succession.Create(Image, request, request.ValidateOnly ? null : admit)
            : _topics.Create(Image, request, request.ValidateOnly ? null : admit);

    /// <summary>The request's version matters, because older versions know fewer error codes.</summary>
    internal ControllerResult<DeleteTopicsResponse> DeleteTopics(DeleteTopicsRequest request, short version, PartitionAdmission? admit = null) =>
        TopicConditions.Intercept(Image, request) ?? _deletion.Delete(Image, request, version, admit);

    internal ControllerResult<CreatePartitionsResponse> CreatePartitions(CreatePartitionsRequest request, PartitionAdmission? admit = null) =>
        _partitions.Create(Image, request, request.ValidateOnly ? null : admit);

    internal ControllerResult<UnregisterControllerResponse> UnregisterController(UnregisterControllerRequest request) =>
        _cluster.UnregisterController(Image, request);

    internal ControllerResult<CreateAclsResponse> CreateAcls(CreateAclsRequest request) => _acls.Create(Image, request);

    /// <inheritdoc cref="ConfigControl.EndExemptions"/>
    internal ControllerResult<bool> EndExemptions(ControllerContext context) => ConfigControl.EndExemptions(Image, context.NowMs);

    /// <summary>Call this periodically. The reply says whether the <see cref="StoredMinimum"/> was removed.</summary>
    internal ControllerResult<bool> RemoveStoredMinimumWhenDue(Func<IEnumerable<int>> voters)
    {
        if (!StoredMinimum.IsDue(Image, Options, voters))
        {
            return ControllerResults.Reply(false);
        }

        Options.Inform("The cluster-wide min.insync.replicas=1, which Apache Kafka and releases up to 0.9.0 store by themselves, is removed. "
            + "A topic with three replicas now needs two in sync. If you want 1, set it again with barnabas configs, and it stays");
        return ConfigControl.RemoveStoredMinimum(Image);
    }

    /// <summary>Call this periodically. The reply says whether the check was due.</summary>
    internal ControllerResult<bool> RemoveExpiredTokensWhenDue(ControllerContext context)
    {
        // As in Kafka, the first check comes a whole interval after the start.
        _tokensCheckedMs ??= context.MonotonicMs;
        if (Image.DelegationTokens.Tokens.IsEmpty || context.MonotonicMs - _tokensCheckedMs < Options.TokenExpiryCheckIntervalMs)
        {
            return ControllerResults.Reply(false);
        }

        _tokensCheckedMs = context.MonotonicMs;
        return ControllerResults.InBatches(TokenControl.RemoveExpired(Image, context.NowMs), true);
    }

    /// <summary>
    /// Called after <see cref="Activate"/>. If the previous active controller is also a broker, it has probably been silent for the whole election, which
    /// counts towards its session.
    /// </summary>
    internal void Succeed(int predecessor)
    {
        _sessions.Shorten(predecessor);
        Sickness.Expect(Image.Cluster.Broker(predecessor));
    }

    /// <summary>The decisions whose records are all below an offset have been answered.</summary>
    internal void OnCommitted(long offset, long nowMs) => _sessions.Release(offset, nowMs);

    /// <summary>Every heartbeat that arrived before this time has been decided. Later ones may still be queued.</summary>
    internal void OnHeardUntil(long timeMs) => _sessions.HeardUntilMs = timeMs;

    /// <summary>When <see cref="FenceStaleBroker"/> may have something to do next; null if never.</summary>
    internal long? NextSessionEndMs(long nowMs) => _sessions.NextEndMs(nowMs);
}
