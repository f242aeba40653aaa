namespace Barnabas.LoadGenerator.Load;

/// <summary>One load, named as the tables name it. Immutable.</summary>
/// <param name="Name">Unique.</param>
/// <param name="Kind">What is done.</param>
/// <param name="Partitions">Of the topic that is made for it.</param>
/// <param name="Connections">That produce or fetch; a reader of each partition comes on top for <see cref="LoadKind.EndToEnd"/>.</param>
/// <param name="InFlight">Requests that a connection sends before it waits for an answer.</param>
/// <param name="Records">A request.</param>
/// <param name="RecordBytes">Bytes of a record's value.</param>
/// <param name="Rate">Requests a second over all connections; 0 is as fast as it goes.</param>
public sealed record LoadScenario(string Name, LoadKind Kind, int Partitions, int Connections, int InFlight, int Records, int RecordBytes, int Rate = 0)
{
    /// <summary>Among how many share groups the connections of a <see cref="LoadKind.Queue"/> are divided.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>How many records wait when a <see cref="LoadKind.Queue"/> without a rate begins. The run ends when they are done.</summary>
    public long Backlog { get; init; }

    /// <summary>Of so many records of a <see cref="Backlog"/>, the last is released in each of its deliveries. 0 means none.</summary>
    public int FailsEvery { get; init; }

    public static IReadOnlyList<LoadScenario> All { get; } =
    [
        new("produce-16k", LoadKind.Produce, 4, 4, 5, 16, 1024),
        new("produce-1m", LoadKind.Produce, 4, 4, 2, 1000, 1024),
        new("produce-tiny", LoadKind.Produce, 10, 50, 1, 1, 100),
        new("one-tiny", LoadKind.Produce, 1, 1, 1, 1, 100),
        new("one-16k", LoadKind.Produce, 1, 1, 1, 16, 1024),
        new("fifty-16k", LoadKind.Produce, 10, 50, 1, 16, 1024),
        new("shared-tiny", LoadKind.Produce, 1, 50, 1, 1, 100),
        new("fetch", LoadKind.Fetch, 4, 4, 1, 1000, 1024),
        new("e2e-10k", LoadKind.EndToEnd, 4, 10, 1000, 1, 100, 10_000),
        new("e2e-2k", LoadKind.EndToEnd, 4, 10, 1000, 1, 100, 2_000),
        new("e2e-200", LoadKind.EndToEnd, 4, 10, 1000, 1, 100, 200),
        new("e2e-16k", LoadKind.EndToEnd, 4, 4, 1000, 16, 1024, 2_000),
        new("e2e-1m", LoadKind.EndToEnd, 4, 4, 1000, 1000, 1024, 80),
        new("members-5k", LoadKind.Heartbeat, 1, 5000, 1, 0, 0),
        new("commits", LoadKind.Commit, 1, 50, 1, 0, 0),
        new("connect", LoadKind.Connect, 1, 8, 1, 0, 0),
        new("queue-1", LoadKind.Queue, 1, 1, 1, 10, 100, 400),
        new("queue-16", LoadKind.Queue, 1, 16, 1, 10, 100, 400),
        new("queue-100", LoadKind.Queue, 1, 100, 1, 10, 100, 400),
        new("groups-1k", LoadKind.Queue, 1, 1000, 1, 10, 100, 1) { Groups = 1000 },
        new("backlog", LoadKind.Queue, 1, 4, 1, 100, 100) { Backlog = 5_000_000 },
        new("backlog-bad", LoadKind.Queue, 1, 4, 1, 100, 100) { Backlog = 5_000_000, FailsEvery = 1000 },
    ];
}
