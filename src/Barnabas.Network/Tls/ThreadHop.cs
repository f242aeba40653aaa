using System.Runtime.CompilerServices;

namespace Barnabas.Network.Tls;

/// <summary>Continues whoever awaits it on the threads behind a queue.</summary>
internal readonly struct ThreadHop(Action<Action> queue) : INotifyCompletion
{
    public bool IsCompleted => false;

    public ThreadHop GetAwaiter() => this;

    public void OnCompleted(Action continuation) => queue(continuation);

    public void GetResult()
    {
    }
}
