namespace Barnabas.ClientLoad.Service;

/// <summary>The settings of a <see cref="ServiceLoad"/>.</summary>
/// <param name="BootstrapServers">The cluster's addresses.</param>
/// <param name="ProcessIds">The processes of all nodes.</param>
/// <param name="Partitions">How many partitions are created, in topics of <see cref="TopicPartitions"/>.</param>
/// <param name="Busy">How many of them get records.</param>
/// <param name="Rate">Records a second, of all producers together.</param>
/// <param name="WarmUp">How long the cluster idles, and how long the load runs, before each is measured.</param>
/// <param name="Measured">How long each is measured.</param>
internal sealed record ServiceOptions(string BootstrapServers, int[] ProcessIds, int Partitions, int Busy, int Rate, TimeSpan WarmUp, TimeSpan Measured)
{
    public const int TopicPartitions = 30;

    /// <summary>Whether the cluster is measured before the load too.</summary>
    public bool MeasuresIdle { get; init; } = true;

    public string[] Topics => [.. Enumerable.Range(0, Partitions / TopicPartitions).Select(static index => $"service-{index}")];

    public string[] BusyTopics => Topics[..(Busy / TopicPartitions)];
}
