namespace Barnabas.Client.Administration.Groups;

/// <summary>A repartition or changelog topic of a Streams group. Immutable.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">Its number of partitions, or 0 if the broker has not decided it yet.</param>
/// <param name="ReplicationFactor">The replication factor that the application asks for; 0 or -1 for the cluster's default.</param>
/// <param name="Configs">The settings that the application asks for.</param>
public sealed record StreamsInternalTopic(string Name, int Partitions, short ReplicationFactor, IReadOnlyDictionary<string, string> Configs);
