using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Fakes;

namespace Barnabas.Testing.Clusters;

/// <summary>Puts a <see cref="RequestTap"/> in front of one of the broker's handlers. Thread-safe.</summary>
internal sealed class TappedHandler(RequestTap tap, IApiHandler handler) : IApiHandler
{
    public ApiKey Key => handler.Key;

    public short LowestVersion => handler.LowestVersion;

    public short HighestVersion => handler.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        if (NodeProperties.IsBetweenNodes(context.Connection.ListenerName))
        {
            return handler.HandleAsync(context, body);
        }

        var passed = tap.PassAsync();
        return passed.IsCompleted ? AnswerAsync(context, body) : AnswerLaterAsync(passed, context, body);
    }

    private async ValueTask<IResponse?> AnswerLaterAsync(Task passed, RequestContext context, ReadOnlyMemory<byte> body)
    {
        await passed.ConfigureAwait(false);
        ThrowIfEnded();
        return await AnswerAsync(context, body).ConfigureAwait(false);
    }

    private ValueTask<IResponse?> AnswerAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        if (!context.IsUnsupportedVersion && tap.Replies.Take(Key) is { } script)
        {
            return ScriptedAsync(script, context, body);
        }

        if (Key == ApiKey.EndTxn && !context.IsUnsupportedVersion && tap.Aborts.AreWanted)
        {
            return EndOrRefuseAsync(context, body);
        }

        var answer = handler.HandleAsync(context, body);
        if (!answer.IsCompletedSuccessfully)
        {
            return SignalledAsync(answer);
        }

        tap.Answered(Key);
        return answer;
    }

    private async ValueTask<IResponse?> SignalledAsync(ValueTask<IResponse?> answer)
    {
        IResponse? response = await answer.ConfigureAwait(false);
        tap.Answered(Key);
        return response;
    }

    private async ValueTask<IResponse?> EndOrRefuseAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        try
        {
            return await tap.Aborts.RefusesAsync(EndTxnRequest.Decode(body, context.ApiVersion), tap.Run).ConfigureAwait(false)
                ? new EndTxnResponse { ErrorCode = ErrorCode.TransactionAbortable }
                : await SignalledAsync(handler.HandleAsync(context, body)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (tap.Run.IsCancellationRequested)
        {
            throw Ended();
        }
    }

    private async ValueTask<IResponse?> ScriptedAsync(Func<FakeRequest, FakeReply> script, RequestContext context, ReadOnlyMemory<byte> body)
    {
        var request = ApiTable.CreateRequest(Key);
        var reader = new MessageReader(body);
        request.Decode(ref reader, context.ApiVersion);
        FakeReply reply = script(new(tap.BrokerId, tap.NumberOf(context.Connection), Key, context.ApiVersion, context.ClientId, request, tap.Elapsed));
        try
        {
            return await ApplyAsync(reply, context, body).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (tap.Run.IsCancellationRequested)
        {
            throw Ended();
        }
    }

    private async ValueTask<IResponse?> ApplyAsync(FakeReply reply, RequestContext context, ReadOnlyMemory<byte> body)
    {
        switch (reply)
        {
            case FakeReply.NeverReply:
                await Task.Delay(Timeout.InfiniteTimeSpan, tap.Time, tap.Run).ConfigureAwait(false);
                return null;
            case FakeReply.DropReply:
                throw new ConnectionRefusedException("the test drops the connection");
            case FakeReply.DelayedReply delayed:
                await Task.Delay(delayed.Delay, tap.Time, tap.Run).ConfigureAwait(false);
                return await ApplyAsync(delayed.Reply, context, body).ConfigureAwait(false);
            case FakeReply.AwaitedReply awaited:
                await awaited.Signal.WaitAsync(tap.Run).ConfigureAwait(false);
                return await ApplyAsync(awaited.Reply, context, body).ConfigureAwait(false);
            case FakeReply.LostReply:
                Release(await handler.HandleAsync(context, body).ConfigureAwait(false), context.ApiVersion);
                tap.Answered(Key);
                throw new ConnectionRefusedException("the test loses the answer");
            case FakeReply.AnswerReply { Version: { } version } when version != context.ApiVersion:
                throw new InvalidOperationException($"A broker must respond in the request's version, {context.ApiVersion}, but the test wants {version}.");
            case FakeReply.AnswerReply answer:
                return answer.Response;
            default:
                IResponse? response = await SignalledAsync(handler.HandleAsync(context, body)).ConfigureAwait(false);
                if (response is not null)
                {
                    (reply as FakeReply.ChangedReply)?.Change(response);
                }

                return response;
        }
    }

    /// <summary>Releases the files from which a response would have been sent.</summary>
    private static void Release(IResponse? response, short version)
    {
        if (response is null)
        {
            return;
        }

        using var writer = new MessageWriter();
        response.Encode(writer, version);
        foreach (Splice splice in writer.Splices)
        {
            (splice.Source as IDisposable)?.Dispose();
        }
    }

    private void ThrowIfEnded()
    {
        if (tap.Run.IsCancellationRequested)
        {
            throw Ended();
        }
    }

    private static ConnectionRefusedException Ended() => new("the broker stops");
}
