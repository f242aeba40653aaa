using Barnabas.Protocol.Errors;

namespace Barnabas.Simulation.Replication;

/// <summary>The response to a transactional batch or a marker. Without an error, it is committed.</summary>
internal sealed record AppendResponse(ErrorCode Error, long BaseOffset);
