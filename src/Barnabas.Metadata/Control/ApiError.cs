using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Control;

/// <summary>The outcome of one item of a request: an error code and the message that the client sees.</summary>
internal readonly record struct ApiError(ErrorCode Code, string? Message = null)
{
    public static ApiError None => default;

    public bool IsFailure => Code != ErrorCode.None;
}
