using Barnabas.Storage.Tiering.Reading;

namespace Barnabas.Broker.Partitions;

/// <summary>What the object store has for a read. The first batch is whole, whatever its size.</summary>
/// <param name="Read">The records, which the holder disposes.</param>
/// <param name="Aborted">The aborted transactions that the store knows of; null if the reader needs none.</param>
internal readonly record struct RemoteBatches(RemoteReadResult Read, RemoteAborted? Aborted);
