namespace Barnabas.Broker.Authentication;

/// <summary>The broker's side of one login with one mechanism. It gets one message at a time, and none after it has accepted or rejected the login.</summary>
internal interface ILoginExchange
{
    /// <summary>Called on a network thread, so it must not block.</summary>
    ValueTask<LoginStep> AnswerAsync(byte[] message);
}
