using System.Runtime.CompilerServices;

namespace Barnabas.Network.Tls;

/// <summary>An awaitable that resumes its caller on the threads that serve a queue.</summary>
internal readonly struct ThreadHop(Action<Action> queue) : INotifyCompletion
{
    public bool IsCompleted => false;

    public ThreadHop GetAwaiter() => this;

    public void OnCompleted(Action continuation) => queue(continuation);

    public void GetResult()
    {
    }
}
