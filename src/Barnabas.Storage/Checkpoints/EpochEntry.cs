namespace Barnabas.Storage.Epochs;

/// <summary>A leader epoch and the first offset that was written in it. Immutable.</summary>
public readonly record struct EpochEntry(int Epoch, long StartOffset);
