namespace Barnabas.Protocol.Wire;

/// <summary>The broker's view of an <see cref="IThrottledResponse"/>: quotas set the time after the handler has built the response.</summary>
internal interface IThrottleable
{
    int ThrottleTimeMs { get; set; }
}
