using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>
/// The clients of one share group: members, which are replaced when they leave or vanish, and an administrator who watches the start offsets and the lag.
/// </summary>
internal sealed class ShareGroup(QueueLedger ledger, QueueSources sources, Machines machines)
{
    private readonly Client _admin = machines.NewClient();
    private readonly Dictionary<SourcePartition, (long StartOffset, long Lag, long AskedAtMs)> _offsets = [];
    private readonly SortedSet<int> _transactional = [];
    private readonly List<ShareConsumer> _members = [];
    private long _drainsSinceMs = long.MaxValue;

    public QueueLedger Ledger => ledger;

    public QueuePlan Plan => ledger.Plan;

    public IReadOnlyList<TopicPlan> Topics => sources.Topics;

    public bool IsConfigured { get; private set; }

    /// <summary>Set it when the members have to behave. They still reject records, and release the poison ones.</summary>
    public bool IsCalm { get; set; }

    /// <summary>Whether poison records succeed. Without a limit they stay in the queue, so they do after the last write.</summary>
    public bool IsRepaired => Plan.LastDelivery == int.MaxValue && _drainsSinceMs != long.MaxValue;

    public SourcePartition Find(Guid topicId, int index) => sources.Partitions.First(partition => partition.TopicId == topicId && partition.Index == index);

    public bool Misbehaves(Client client, int percent) => !IsCalm && client.Chance(percent);

    public void Configure(Dictionary<string, string> configs) => _admin.Start(async () =>
    {
        const sbyte GroupResource = 32;
        var changes = configs.Select(static config => new IncrementalAlterConfigsRequest.AlterableConfig { Name = config.Key, Value = config.Value });
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = GroupResource, ResourceName = Plan.Group, Configs = [.. changes] }],
        };
        while (!IsConfigured)
        {
            var result = (await _admin.AskAsync(_admin.AnyNode(), ApiKey.IncrementalAlterConfigs, request))?.Responses[0];
            CheckError(ApiKey.IncrementalAlterConfigs, result?.ErrorCode, result?.ErrorMessage);
            await _admin.PauseAsync(TimeSpan.FromMilliseconds(200));
            IsConfigured = result?.ErrorCode == ErrorCode.None;
        }
    });

    public void Start()
    {
        _admin.Start(WatchAsync);
        for (int slot = 0; slot < Plan.Members; slot++)
        {
            _admin.Start(async () =>
            {
                while (true)
                {
                    await _admin.PauseAsync(TimeSpan.FromSeconds(1));
                    _members.Add(new($"{Plan.Group}{_members.Count + 1}", this, machines.NewClient(), machines.NewClient()));
                    await _members[^1].RunAsync();
                }
            });
        }
    }

    /// <summary>Call it when the last record has been written. Only a lag that is reported later counts.</summary>
    public void Drain() => _drainsSinceMs = _admin.NowMs;

    /// <summary>Describes a partition whose lag is not 0, or returns null.</summary>
    public string? FindLag() => sources.Partitions
        .Where(partition => !_offsets.TryGetValue(partition, out var seen) || seen.Lag != 0 || seen.AskedAtMs <= _drainsSinceMs)
        .Select(partition => _offsets.TryGetValue(partition, out var seen)
            ? $"{partition} has lag {seen.Lag} at start offset {seen.StartOffset}"
            : $"{partition} has no offsets")
        .FirstOrDefault();

    public string? FindIdleMember() => _members.Find(static member => member is { IsLeaving: false, HasVanished: false, HasPartitions: false })?.Id;

    public void CheckError(ApiKey key, ErrorCode? error, string? message)
    {
        if (error is ErrorCode.InvalidRequest or ErrorCode.UnknownServerError or ErrorCode.UnsupportedVersion or ErrorCode.InvalidConfig
            or ErrorCode.CorruptMessage)
        {
            ledger.Report(QueueAnomaly.UnexpectedError, $"{key} gets {error}: {message}");
        }
    }

    /// <summary>A member has received the records with these values.</summary>
    public void OnReceived(SourcePartition partition, List<int> values)
    {
        if (Plan.ReadsCommitted && sources.IsTransactional(partition))
        {
            _transactional.UnionWith(values);
            CheckTransactions(values, areAllRead: false);
        }
    }

    /// <summary>Call it when the lag is 0.</summary>
    public void CheckAllFinished()
    {
        CheckTransactions(_transactional, areAllRead: true);
        sources.Partitions.ForEach(partition => ledger.OnStartOffset(partition, long.MaxValue));
    }

    private void CheckTransactions(IEnumerable<int> values, bool areAllRead)
    {
        if (values.Select(sources.TransactionOf).FirstOrDefault(attempt => !attempt.MayCommit || (areAllRead && attempt.Delivered == 0)) is { } aborted)
        {
            ledger.Report(QueueAnomaly.AbortedDelivery, $"a member got a record of {aborted}, which was not committed");
        }
    }

    private async Task WatchAsync()
    {
        var coordinator = new GroupCoordinatorRoute(_admin, Plan.Group);
        var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = Plan.Group, Topics = null }] };
        while (true)
        {
            await _admin.PauseAsync(TimeSpan.FromSeconds(2));
            long askedAtMs = _admin.NowMs;
            var response = await coordinator.AskAsync(request, static response => response.Groups[0].ErrorCode);
            foreach (var topic in response?.Groups[0].Topics ?? [])
            {
                foreach (var found in topic.Partitions.Where(static found => found.ErrorCode == ErrorCode.None))
                {
                    SourcePartition partition = Find(topic.TopicId, found.PartitionIndex);
                    _admin.Log($"{Plan.Group} is at {partition}@{found.StartOffset} with lag {found.Lag}");
                    _offsets[partition] = (found.StartOffset, found.Lag, askedAtMs);
                    ledger.OnStartOffset(partition, found.StartOffset);
                }
            }
        }
    }
}
