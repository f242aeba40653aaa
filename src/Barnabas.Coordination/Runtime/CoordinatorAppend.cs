using System.ComponentModel;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>The result of an append: an error, or the offset of the first record. <paramref name="Message"/> explains an error in the log.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CoordinatorAppend(ErrorCode Error, long BaseOffset, string? Message = null);
