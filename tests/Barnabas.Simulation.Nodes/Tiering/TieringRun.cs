using Barnabas.Broker.Backups;
using Barnabas.Protocol.Wire;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>
/// Three whole nodes whose topics are tiered, and a store that misbehaves. First comes chaos. Then nothing fails any more, and everything above the log
/// starts is read from every replica. At last the topics are deleted, and their objects have to go.
/// </summary>
internal sealed class TieringRun
{
    private const Features Unused = Features.Compaction | Features.SchemaRegistry | Features.ConsumerGroups | Features.ClassicGroups;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the deadline of an upload.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(150);

    private readonly World _world;
    private readonly Settings _settings;
    private readonly StoreFaults _store;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly RecordWriter[] _writers;
    private readonly HistoryReader[] _readers;
    private readonly CoordinatorClients? _transactions;
    private readonly Operator _operator;
    private readonly TieringSwitcher _switcher;

    private TieringRun(int seed, TieringMistake mistake, TextWriter? log, FeatureDraw draw)
    {
        var random = new Random(seed);
        Features with = draw.With | (seed % 2 == 0 ? Features.Transactions : Features.None);
        Features features = mistake == TieringMistake.None ? new FeatureDraw(with, draw.Without | Unused).Of(seed) : Features.None;
        _world = new World(new Trace(log));
        _store = new StoreFaults(_world, new Random(random.Next()));
        _settings = Settings.Of(random, features) with { Store = _store.Store, WipesDisks = true };
        Configure(_settings.Properties, random);
        TopicPlan[] written = [.. TopicPlan.OfWriters(_settings, random).Append(new("switched", Partitions: 1) { IsSwitched = true }).Select(Tiered)];
        TopicPlan[] ofTransactions = _settings.Has(Features.Transactions) ? TopicPlan.OfCoordinators(_settings) : [];
        TopicPlan[] tiered = [.. written, .. ofTransactions.Take(1).Select(Tiered)];
        TopicPlan[] topics = [.. tiered, .. ofTransactions.Skip(1)];
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}, {string.Join<TopicPlan>(", ", tiered)}");
        _ledger = new Ledger(_world, _settings.Home, topics);
        _machines = new Machines(_world, _ledger, _settings, random);
        _writers = [.. written.Select(topic => new RecordWriter(_world, _machines.NewClient(), topic, _ledger))];
        _readers = [.. tiered.Select(topic => new HistoryReader(_world, _machines.NewClient(), _machines, _ledger, topic))];
        _transactions = ofTransactions.Length > 0 ? new(_world, _machines, _settings) : null;
        _operator = new Operator(_machines.NewClient(), _settings, tiered);
        _switcher = new TieringSwitcher(_machines.NewClient(), tiered);

        TopicPlan Tiered(TopicPlan topic) => topic with { LocalRetentionMs = random.Next(2000) };
    }

    /// <summary>Runs a seed. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, TieringMistake mistake = TieringMistake.None, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new TieringRun(seed, mistake, log, draw).Run(seed, mistake));

    public static void Configure(Dictionary<string, string> properties, Random random)
    {
        properties["barnabas.remote.storage.url"] = "file:///C:/store";
        properties["remote.log.manager.task.interval.ms"] = $"{random.Next(300, 1500)}";
        properties["rlmm.config.remote.log.metadata.topic.num.partitions"] = "2";
        properties["barnabas.remote.storage.sweep.interval.ms"] = "10000";
        properties["barnabas.remote.storage.backup.interval.ms"] = "3000";
        properties["barnabas.remote.storage.backup.deleted.retention.ms"] = "5000";
        properties["follower.fetch.last.tiered.offset.enable"] = $"{random.Next(2) == 0}";
    }

    private Outcome Run(int seed, TieringMistake mistake)
    {
        Array.ForEach(_writers, static writer => writer.Start());
        Array.ForEach(_readers, static reader => reader.Start());
        _transactions?.Start();
        _operator.Start();
        _switcher.Start();
        if (mistake == TieringMistake.None)
        {
            _store.Start();
            _machines.PlanFault();
        }

        _world.RunFor(Chaos);
        if (mistake == TieringMistake.ForgetfulStore)
        {
            _store.Store[_store.Store.Keys.Last(static key => key.StartsWith(TopicPlan.Lasting, StringComparison.Ordinal) && key.EndsWith(".log", StringComparison.Ordinal))] = null;
            _world.RunFor(Chaos / 3);
        }

        Settle();
        ReadBack();
        int objects = SegmentObjects().Count();
        AwaitBackup(hasTopic: true);
        DeleteTopics();
        AwaitBackup(hasTopic: false);
        FreeFullDisks(replicas: (short)(1 + Math.Abs(seed % Machines.Count)));
        string work = $"{_writers.Sum(static writer => writer.Acknowledged)} records, {objects} objects, {_readers.Sum(static reader => reader.RemoteReads)} remote reads";
        return new Outcome(seed, _world.Trace.Hash, work, _settings.Features, _world.Failure ?? _transactions?.Failure);
    }

    private void Settle()
    {
        _machines.Heal();
        _store.Heal();
        _operator.Stop();
        _switcher.Stop();
        Array.ForEach(_writers, static writer => writer.MustKeepTopic = true);
        _machines.AwaitReplacedProcesses(Recovery);

        // What the clients had begun comes first.
        _world.RunFor(TimeSpan.FromSeconds(2));
        if (!_world.Poll(Recovery, () => _ledger.FindUnsettled() is null))
        {
            _world.Fail($"The replicas of {_ledger.FindUnsettled()} do not get in sync.");
        }

        _transactions?.Finish(Recovery);
        IEnumerable<int> replicas = _ledger.Find(TopicPlan.Lasting, 0)?.Replicas ?? [];
        if (!_world.Poll(Recovery, () => replicas.Any(node => _machines[node].LogOf(TopicPlan.Lasting, 0)?.LocalLogStartOffset > 0)))
        {
            _world.Fail($"Without any more trouble, no replica of {TopicPlan.Lasting}-0 deletes a local segment.");
        }
    }

    private void ReadBack()
    {
        Array.ForEach(_writers, static writer => writer.MustRead = true);
        Array.ForEach(_readers, static reader => reader.Finish());
        if (!_world.Poll(Recovery, () => Array.TrueForAll(_readers, static reader => reader.Awaited is null)))
        {
            _world.Fail($"Without any more trouble, a reader still waits for {_readers.First(static reader => reader.Awaited is not null).Awaited}.");
        }

        if (!_world.Poll(Recovery, () => Array.TrueForAll(_writers, static writer => writer.HasRead)))
        {
            _world.Fail($"Not all acknowledged records of {_writers.First(static writer => !writer.HasRead).Topic.Name} can be read.");
        }
    }

    private void DeleteTopics()
    {
        _world.Poll(Recovery, () => _transactions?.ChecksOffsets != true);
        _switcher.DeleteTopics();
        if (!_world.Poll(Recovery, () => DueObjects() is []))
        {
            _world.Fail($"All tiered topics are deleted, but the store still has {DueObjects().Length} of their objects, such as {DueObjects()[0]}.");
        }
    }

    /// <summary>If a clock that is ahead has stamped a topic's deletion, the backup keeps that topic until the later leaders' clocks get there.</summary>
    private string[] DueObjects()
    {
        string[] kept = [];
        if (_store.Store.Keys.SingleOrDefault(static key => key.EndsWith(PointList.Name, StringComparison.Ordinal)) is { } listKey)
        {
            PointList list = BackupJson.Parse(_store.Store[listKey], BackupJson.Default.PointList);
            kept = [.. list.Kept.Where(point => point.KeptAtMs > list.Latest.TakenAtMs).SelectMany(static point => point.Topics).Select(KafkaUuid.ToText)];
        }

        return [.. SegmentObjects().Where(key => !kept.Any(topicId => key.Contains(topicId, StringComparison.Ordinal)))];
    }

    /// <summary>The metadata log needs a disk of its own, because the remedy is written there.</summary>
    private void FreeFullDisks(short replicas)
    {
        if (!_settings.Has(Features.LastingFullDisks) || !_settings.Has(Features.SeparateMetadataDisk))
        {
            return;
        }

        var remedy = new FullDiskRemedy(_machines.NewClient(), _machines, replicas, isTiered: true);
        remedy.Start();
        if (!_world.RunFor(Recovery, () => remedy.IsDone))
        {
            _world.Fail($"Without any other trouble, {remedy.Step}.");
        }
    }

    private void AwaitBackup(bool hasTopic)
    {
        if (!_world.Poll(Recovery, () => BackedUpTopics()?.Contains(TopicPlan.Lasting) == hasTopic))
        {
            _world.Fail($"Without any more trouble, the backup {(hasTopic ? "lacks" : "still has")} the topic {TopicPlan.Lasting}.");
        }
    }

    private IEnumerable<string>? BackedUpTopics() =>
        _store.Store.Keys.SingleOrDefault(static key => key.EndsWith(BackupStore.Cluster, StringComparison.Ordinal)) is { } key
            ? BackupJson.Parse(_store.Store[key], BackupJson.Default.ClusterBackup).Topics.Select(static topic => topic.Name)
            : null;

    private IEnumerable<string> SegmentObjects() => _store.Store.Keys.Where(static key => !key.StartsWith("_barnabas/", StringComparison.Ordinal));
}
