namespace Barnabas.Client.Copying;

/// <summary>The ids of the brokers that are not known to take copy requests.</summary>
/// <param name="Lacking">Apache Kafka, or a cluster that still uses ZooKeeper.</param>
/// <param name="Unreachable">Those that did not respond.</param>
/// <param name="Quota">The bytes a second that the slowest broker takes from this client; infinite without a quota.</param>
internal sealed record CopySupport(IReadOnlyList<int> Lacking, IReadOnlyList<int> Unreachable, double Quota);
