namespace Barnabas.Storage.Management.KeptJournals;

/// <summary>What kept journal files have of one partition.</summary>
/// <param name="Name">That of the partition's directory, or a made-up one if that is not known.</param>
/// <param name="Batches">In the order of their offsets.</param>
/// <param name="Candidates">If the partition is not known, those whose logs the batches would continue.</param>
internal sealed record KeptPartition(string Name, KeptBatch[] Batches, string[] Candidates);
