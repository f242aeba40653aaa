using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Controllers;

/// <summary>The controller's response, or the error if none arrived within the client's timeout.</summary>
internal readonly record struct ControllerAnswer<TResponse>(ErrorCode Error, TResponse? Response)
    where TResponse : class
{
    /// <summary>Asks the controller, unless the client's timeout is zero or less: then the request fails at once, and the controller does nothing.</summary>
    public static async Task<ControllerAnswer<TResponse>> AskAsync(Func<Task<TResponse>> ask, int timeoutMs, TimeProvider time)
    {
        if (timeoutMs <= 0)
        {
            return new(ErrorCode.RequestTimedOut, null);
        }

        try
        {
            return new(ErrorCode.None, await ask().WaitAsync(TimeSpan.FromMilliseconds(timeoutMs), time).ConfigureAwait(false));
        }
        catch (TimeoutException)
        {
            return new(ErrorCode.RequestTimedOut, null);
        }
        catch (ControllerUnavailableException)
        {
            return new(ErrorCode.NotController, null);
        }
    }
}
