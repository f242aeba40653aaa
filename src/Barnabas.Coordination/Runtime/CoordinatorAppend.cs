using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>The result of an append: an error, or the offset of the first record. <paramref name="Message"/> explains an error in the log.</summary>
internal readonly record struct CoordinatorAppend(ErrorCode Error, long BaseOffset, string? Message = null);
