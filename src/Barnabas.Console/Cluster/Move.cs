namespace Barnabas.WebConsole.Cluster;

/// <summary>A partition and its target replicas. A null target cancels a move in progress. The other fields only inform the user.</summary>
internal sealed record Move(string Topic, int Partition, int[]? To, int[]? From = null, long? Bytes = null, long? CopiedBytes = null);
