using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;

namespace Barnabas.Broker.Sharing;

/// <summary>What one look at the failing jobs of a share partition has found, or has given up.</summary>
/// <param name="Jobs">The records as they were.</param>
/// <param name="IsComplete">False if the state is not loaded yet, or if a chosen record had to finish a write first.</param>
/// <param name="Outcome">Completes when the records that were given up are stored.</param>
internal readonly record struct FoundJobs(List<RecordRange> Jobs, bool IsComplete, Task<ApiError> Outcome);
