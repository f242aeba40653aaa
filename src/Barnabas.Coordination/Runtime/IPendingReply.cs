using System.ComponentModel;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>A client that waits for an answer of any type.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public interface IPendingReply
{
    void Fail(ErrorCode error);
}
