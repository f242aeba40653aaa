using System.Threading.Channels;
using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>The way to an active controller that the test plays.</summary>
internal sealed class ScriptedChannel : IControllerChannel
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();

    public async Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        var call = new Call(request(TResponse.HighestVersion), new(TaskCreationOptions.RunContinuationsAsynchronously));
        _calls.Writer.TryWrite(call);
        return (TResponse)await call.Answer.Task;
    }

    /// <summary>Waits for the next request, which must be of this type, and answers it. Null stands for silence.</summary>
    public async Task<TRequest> AnswerAsync<TRequest>(IResponse? response)
        where TRequest : IRequest
    {
        var call = await _calls.Reader.ReadAsync().AsTask().WaitAsync(Patience);
        var request = Assert.IsType<TRequest>(call.Request);
        if (response is null)
        {
            call.Answer.SetException(new ControllerUnavailableException("Nobody is there."));
        }
        else
        {
            call.Answer.SetResult(response);
        }

        return request;
    }

    private sealed record Call(IRequest Request, TaskCompletionSource<IResponse> Answer);
}
