namespace Barnabas.Storage.Checkpoints;

/// <summary>A leader epoch and the first offset that was written in it. Immutable.</summary>
internal readonly record struct EpochEntry(int Epoch, long StartOffset);
