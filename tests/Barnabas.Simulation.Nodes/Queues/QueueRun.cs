using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Protocol.Apis;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>
/// Three whole nodes with one or two share groups. First comes chaos. Then nothing fails any more, and each group has to finish every record.
/// </summary>
internal sealed class QueueRun
{
    /// <summary>They need the topics of <see cref="SimulatedCluster"/>, or have nothing to do with queues.</summary>
    private const Features Unused =
        Features.RecreatedTopics | Features.UncleanElections | Features.ConsumerGroups | Features.ClassicGroups | Features.SchemaRegistry
        | Features.ExpiringTombstones;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(90);

    /// <summary>A mistake has to show in a shorter run.</summary>
    private static readonly TimeSpan Sabotage = TimeSpan.FromSeconds(15);

    private readonly World _world;
    private readonly Settings _settings;
    private readonly QueueMistake _mistake;
    private readonly Machines _machines;
    private readonly QueueSources _sources;
    private readonly QueueLedger[] _ledgers;
    private readonly ShareGroup[] _groups;
    private readonly Operator _operator;

    private QueueRun(int seed, QueueMistake mistake, TextWriter? log, FeatureDraw draw)
    {
        var random = new Random(seed);
        (_world, _mistake) = (new World(new Trace(log)), mistake);
        _settings = Settings.Of(random, FeaturesOf(seed, mistake, draw)) with { Decorate = Decorate };
        if (mistake == QueueMistake.SkipsHoles)
        {
            // A new leader has to load the state while a record is held below a settled one, and few faults lead to that.
            _settings = _settings with { BetweenFaults = TimeSpan.FromMilliseconds(500) };
        }

        QueuePlan.DrawProperties(_settings.Properties, random);
        QueuePlan[] plans = mistake == QueueMistake.None
            ? [.. new[] { "mailers", "billers" }.Take(random.Next(1, 3)).Select(group => QueuePlan.Draw(group, random))]
            : [PlanFor(mistake, random)];
        TopicPlan jobs = QueueSources.DrawJobs(_settings, random);
        TopicPlan[] topics = [jobs, StateTopic, DeadLetterReader.Topic, .. TopicPlan.OfCoordinators(_settings)];
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}, {jobs}, {string.Join<QueuePlan>(", ", plans)}");
        var ledger = new Ledger(_world, _settings.Home, topics);
        _machines = new Machines(_world, ledger, _settings, random);
        _sources = new QueueSources(_world, _machines, ledger, _settings, jobs);
        _ledgers = [.. plans.Select(plan => new QueueLedger(_world, plan))];
        _world.Listeners[DropReports.Category] = new DropReports(_ledgers, _sources.Partitions);
        _groups = [.. _ledgers.Select(queue => new ShareGroup(queue, _sources, _machines))];
        _operator = new Operator(_machines.NewClient(), _settings, topics);
    }

    /// <summary>Its coordinator deletes old records, so its logs may start anywhere.</summary>
    public static TopicPlan StateTopic { get; } = new(TopicName.ShareGroupState, Partitions: 3) { RetentionBytes = 0 };

    /// <summary>Runs a seed. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, QueueMistake mistake = QueueMistake.None, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new QueueRun(seed, mistake, log, draw).Run(seed));

    private static Features FeaturesOf(int seed, QueueMistake mistake, FeatureDraw draw) => mistake switch
    {
        QueueMistake.None => new FeatureDraw(draw.With | Features.ShortTimeouts, draw.Without | Unused).Of(seed),
        QueueMistake.IgnoresIsolation => Features.ShortTimeouts | Features.Transactions,
        _ => Features.ShortTimeouts | Features.Crashes,
    };

    private static QueuePlan PlanFor(QueueMistake mistake, Random random) => QueuePlan.Draw("mailers", random) with
    {
        Members = 4,
        DeliveryLimit = mistake == QueueMistake.GivesUpByDefault ? null : 5,
        ReadsCommitted = true,
        HasDeadLetters = mistake is not (QueueMistake.DropsSilently or QueueMistake.GivesUpByDefault),
    };

    private IApiHandler Decorate(Process process, IApiHandler real)
    {
        IApiHandler handler = _mistake == QueueMistake.None ? real : new SabotagedShareHandler(real, _mistake);
        return handler.Key is ApiKey.ShareFetch or ApiKey.ShareAcknowledge ? new ShareTap(handler, process, _ledgers, _sources.Partitions) : handler;
    }

    private Outcome Run(int seed)
    {
        Prepare();
        Array.ForEach(_groups, static group => group.Start());
        _operator.Start();

        // Lost state shows only when a leader loads it.
        if (_mistake is QueueMistake.None or QueueMistake.ForgetsBatches or QueueMistake.SkipsHoles)
        {
            _machines.PlanFault();
        }

        _world.RunFor(_mistake == QueueMistake.None ? Chaos : Sabotage);
        _operator.Stop();
        _machines.Heal();
        Array.ForEach(_groups, static group => group.IsCalm = true);
        _machines.AwaitReplacedProcesses(Recovery);
        _sources.Finish(Recovery);
        Array.ForEach(_groups, static group => group.Drain());
        Array.ForEach(_groups, group => Finish(group, _mistake == QueueMistake.None ? Recovery : Sabotage));
        string work = string.Join("; ", _ledgers.Select(static ledger => ledger.Work));
        return new Outcome(seed, _world.Trace.Hash, work, _settings.Features, _world.Failure ?? _sources.Failure);
    }

    private void Prepare()
    {
        var deadLetters = new DeadLetterReader(_machines.NewClient(), _ledgers, _sources.Partitions);
        deadLetters.Start();
        _sources.Start(Recovery);
        foreach (ShareGroup group in _groups)
        {
            QueuePlan applied = _mistake switch
            {
                QueueMistake.IgnoresIsolation => group.Plan with { ReadsCommitted = false },
                QueueMistake.GivesUpByDefault => group.Plan with { DeliveryLimit = 5 },
                _ => group.Plan,
            };
            group.Configure(applied.Configs);
        }

        if (!_world.RunFor(Recovery, () => deadLetters.HasTopic && Array.TrueForAll(_groups, static group => group.IsConfigured)))
        {
            _world.Fail("The share groups cannot be configured.");
        }

        // A broker that does not have the settings yet would rightly use the defaults.
        _world.RunFor(TimeSpan.FromSeconds(1));
    }

    private void Finish(ShareGroup group, TimeSpan limit)
    {
        string? FindMissing() => _sources.Partitions.Select(group.Ledger.FindMissingDeadLetter).FirstOrDefault(static missing => missing is not null);

        if (!_world.Poll(limit, () => group.FindLag() is null))
        {
            group.Ledger.Report(QueueAnomaly.StuckLag, group.FindLag()!);
        }

        if (!_world.Poll(limit, () => group.FindIdleMember() is null))
        {
            group.Ledger.Report(QueueAnomaly.IdleMember, $"{group.FindIdleMember()} gets no partition");
        }

        group.CheckAllFinished();
        if (!_world.Poll(limit, () => FindMissing() is null))
        {
            group.Ledger.Report(QueueAnomaly.MissingDeadLetter, FindMissing()!);
        }

        if (!_world.Poll(limit, () => group.Ledger.FindSilentDrop() is null))
        {
            group.Ledger.Report(QueueAnomaly.SilentDrop, group.Ledger.FindSilentDrop()!);
        }
    }
}
