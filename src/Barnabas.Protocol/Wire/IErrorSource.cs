using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Wire;

/// <summary>A response that has error codes, at any level.</summary>
internal interface IErrorSource
{
    /// <summary>Adds one code for each part that failed. Creates the list with the first one, so that a success allocates nothing.</summary>
    void CollectErrors(ref List<ErrorCode>? errors);
}
