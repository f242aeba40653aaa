using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The topics that share groups consume, with their producers: a plain topic, and the topic of the transactions if the run has that feature.</summary>
internal sealed class QueueSources(World world, Machines machines, Ledger ledger, Settings settings, TopicPlan jobs)
{
    private readonly RecordWriter _writer = new(world, machines.NewClient(), jobs, ledger);
    private readonly CoordinatorClients? _transactions =
        settings.Has(CoordinatorClients.Needing) ? new(world, machines, settings, Math.Min(jobs.MostRecordsPerBatch, 8)) : null;

    public IReadOnlyList<TopicPlan> Topics { get; } = settings.Has(Features.Transactions) ? [jobs, TopicPlan.OfCoordinators(settings)[0]] : [jobs];

    /// <summary>Is filled by <see cref="Start"/>.</summary>
    public List<SourcePartition> Partitions { get; } = [];

    public string? Failure => _transactions?.Failure;

    public static TopicPlan DrawJobs(Settings settings, Random random) => new("jobs")
    {
        MostRecordsPerBatch = random.Next(2, 30),
        IsCompacted = settings.Has(Features.Compaction),
        IsIdempotent = settings.Has(Features.IdempotentWrites),
        IsTrimmed = settings.Has(Features.Retention),
        RetentionBytes = settings.Has(Features.Retention) && random.Next(2) == 0 ? random.Next(2000, 10_000) : -1,
    };

    public bool IsTransactional(SourcePartition partition) => partition.Topic != jobs.Name;

    public Attempt TransactionOf(int value) => _transactions!.Ledger.AttemptOf(value);

    /// <summary>Starts the producers, and runs the world until the topics exist.</summary>
    public void Start(TimeSpan limit)
    {
        _writer.Start();
        _transactions?.Start();
        Client client = machines.NewClient();
        foreach (TopicPlan topic in Topics)
        {
            var route = new TopicRoute(client, topic);
            client.Start(route.CreateAsync);
            if (!world.RunFor(limit, () => route.Id != Guid.Empty))
            {
                world.Fail($"Topic {topic.Name} cannot be created.");
            }

            Partitions.AddRange(Enumerable.Range(0, topic.Partitions).Select(index => new SourcePartition(topic.Name, route.Id, index)
            {
                Records = topic == jobs
                    ? () => _writer.AcknowledgedRecords(index).Where(record => !topic.IsCompacted || RecordWriter.HasOwnKey(record.Value))
                    : () => _transactions!.Ledger.CommittedRecords(index),
                MayStartAt = () => ledger.HistoryOf(topic, index, route.Id).MayStartAt,
            }));
        }
    }

    /// <summary>Stops the producers, and checks the topics themselves. Call it when nothing fails any more.</summary>
    public void Finish(TimeSpan limit)
    {
        _writer.MustRead = true;
        _transactions?.Finish(limit);
        if (!world.RunFor(limit, () => _writer.HasRead))
        {
            world.Fail($"Not all acknowledged records of {jobs.Name} can be read.");
        }
    }
}
