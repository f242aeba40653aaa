using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>A client that waits for an answer of any type.</summary>
internal interface IPendingReply
{
    void Fail(ErrorCode error);
}
