using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.LoadGenerator.Load;

/// <summary>Requests of group members that wait for their responses. Stateless.</summary>
internal static class LoadCalls
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Repeats a request while its error is retriable, and throws for any other error.</summary>
    public static async Task<TResponse> AskUntilAsync<TResponse>(
        this LoadConnection connection, IRequest<TResponse> request, short version, Func<TResponse, ErrorCode> errorOf, CancellationToken cancellation)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        while (true)
        {
            var response = await connection.AskAsync(request, version, cancellation);
            var error = errorOf(response);
            if (!error.IsRetriable)
            {
                Check(error);
                return response;
            }

            await Task.Delay(RetryDelay, cancellation);
        }
    }

    public static async Task<TResponse> AskAsync<TResponse>(
        this LoadConnection connection, IRequest<TResponse> request, short version, CancellationToken cancellation)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        await connection.SendAsync(PreparedRequests.Frame(request, version), cancellation);
        var answer = await connection.ReceiveAsync(cancellation);
        return TResponse.Decode(PreparedRequests.Body(answer.ToArray(), request.ApiKey, version), version);
    }

    public static void Check(ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            throw new InvalidOperationException($"A group member was refused: {error.KafkaName}.");
        }
    }
}
