using Barnabas.Simulation.Nodes.Groups;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>
/// The clients of the transaction and group coordinators, as far as the run has these features. After the chaos each application has to commit once more, the readers
/// have to reach the end of their partitions, past a transaction that each application has left open, and each group has to settle.
/// </summary>
internal sealed class CoordinatorClients
{
    /// <summary>A run needs these clients if it has one of these features.</summary>
    public const Features Needing = Features.Transactions | Features.ConsumerGroups | Features.ClassicGroups;

    private const int Applications = 4;
    private const int Members = 3;

    private static readonly TimeSpan Creation = TimeSpan.FromSeconds(60);

    private readonly World _world;
    private readonly Machines _machines;
    private readonly Settings _settings;
    private readonly TransactionLedger _ledger;
    private readonly Routes _routes = new();
    private readonly OffsetDeleter _deleter;
    private readonly Dialect[] _dialects;
    private readonly Application[] _applications = [];
    private readonly CommittedReader[] _readers = [];
    private readonly List<(OffsetLedger Offsets, Member[] Members)> _groups = [];

    public CoordinatorClients(World world, Machines machines, Settings settings, int mostRecordsPerBatch = 1)
    {
        (_world, _machines, _settings, _ledger) = (world, machines, settings, new(world) { IdsExpire = settings.Has(Features.ExpiringIds) });
        _deleter = new(machines.NewClient(), _routes, _ledger);
        _dialects = settings.Has(Features.OldTransactions) ? [Dialect.Librdkafka, Dialect.Java3] : [Dialect.Librdkafka, Dialect.Java3, Dialect.Java4, Dialect.Java4];
        if (settings.Has(Features.Transactions))
        {
            _applications = [.. Enumerable.Range(1, Applications)
                .Select(number => new Application($"app{number}", _dialects, machines.NewClient(), machines.NewClient(), _routes, _ledger)
                {
                    MostRecordsPerBatch = mostRecordsPerBatch,
                })];
            _readers = [.. Enumerable.Range(0, Routes.Partitions).Select(partition => new CommittedReader(machines.NewClient(), partition, _routes, _ledger))];
        }

        if (settings.Has(Features.MixedGroups))
        {
            AddGroup("mixed", consumers: 2, classics: 2);
        }
        else
        {
            AddGroup("workers", settings.Has(Features.ConsumerGroups) ? Members : 0, classics: 0);
            AddGroup("classic", consumers: 0, settings.Has(Features.ClassicGroups) ? Members : 0);
        }
    }

    public string Work => string.Join(", ", _groups.Select(static group => group.Offsets.Work).Prepend(_ledger.Work));

    public TransactionLedger Ledger => _ledger;

    public string? Failure => _ledger.Failure;

    /// <summary>Whether an offset is still being checked. Deleting the topic would delete that too.</summary>
    public bool ChecksOffsets => !_deleter.HasStopped;

    private IEnumerable<Member> AllMembers => _groups.SelectMany(static group => group.Members);

    /// <summary>Runs the world until the topics exist, and starts the clients.</summary>
    public void Start()
    {
        Client admin = _machines.NewClient();
        admin.Start(() => _routes.FollowAsync(admin, _settings.Has(Features.Compaction)));
        if (!_world.RunFor(Creation, () => _routes.AreKnown))
        {
            _world.Fail("The topics cannot be created.");
        }

        Array.ForEach(_applications, static application => application.Start());
        Array.ForEach(_readers, static reader => reader.Start());
        AllMembers.ToList().ForEach(static member => member.Start());

        // It expects a group without offsets.
        if (_settings.RestoredDisks is null)
        {
            _deleter.Start();
        }
    }

    /// <summary>Call it when nothing fails any more.</summary>
    public void Finish(TimeSpan limit)
    {
        AllMembers.ToList().ForEach(static member => member.Calm());
        Array.ForEach(_applications, static application => application.Finish());
        bool hasFinished = _world.RunFor(limit, () => Array.TrueForAll(_applications, static application => application.HasFinished));
        if (!hasFinished)
        {
            _ledger.Report(Anomaly.NoProgress, $"{_applications.First(static application => !application.HasFinished).Id} does not finish");
        }

        if (!_world.RunFor(limit, () => Array.TrueForAll(_readers, static reader => reader.IsAtEnd)))
        {
            _ledger.Report(Anomaly.StuckStableOffset, $"{_readers.First(static reader => !reader.IsAtEnd)}");
        }
        else if (hasFinished && _world.Failure is null)
        {
            _ledger.OnAllRead();
        }

        foreach (var (offsets, members) in _groups)
        {
            if (!_world.Poll(limit, () => HasSettled(members)))
            {
                _ledger.Report(Anomaly.StuckGroup, $"{offsets.Group} does not settle: {string.Join<Member>(", ", members)}");
            }
        }

        AllMembers.ToList().ForEach(static member => member.Stop());
        _deleter.Stop();
        Array.ForEach(_readers, static reader => reader.Stop());
    }

    private static bool HasSettled(Member[] members) =>
        members.All(member => member.Epoch == members[0].Epoch)
        && members.SelectMany(static member => member.Partitions).Order().SequenceEqual(Enumerable.Range(0, Routes.Partitions));

    private void AddGroup(string group, int consumers, int classics)
    {
        if (consumers + classics > 0)
        {
            var offsets = new OffsetLedger(group, isMixed: consumers > 0 && classics > 0, _ledger);
            _groups.Add((offsets, [.. Enumerable.Range(1, consumers + classics).Select(number => NewMember($"{group}{number}", number > consumers, offsets))]));
        }
    }

    private Member NewMember(string name, bool isClassic, OffsetLedger offsets)
    {
        (Client client, Client producing, Client echo) = (_machines.NewClient(), _machines.NewClient(), _machines.NewClient());
        Func<Producer>? producer = _settings.Has(Features.Transactions)
            ? () => new(name, _dialects[client.Random.Next(_dialects.Length)], producing, echo, _routes, _ledger)
            : null;
        return isClassic ? new ClassicMember(name, client, _routes, producer, offsets) : new ConsumerMember(name, client, _routes, producer, offsets);
    }
}
