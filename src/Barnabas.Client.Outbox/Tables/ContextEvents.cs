using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// Follows one diagnostic event of all contexts in the process. Unlike an interceptor, this needs no change of the
/// application's options. Thread-safe.
/// </summary>
internal static class ContextEvents
{
    public static void Subscribe<TData>(EventId id, Action<TData> handle)
    {
        var events = new Observer<KeyValuePair<string, object?>>(raised =>
        {
            // Every subscriber gets the events that any subscriber has enabled.
            if (raised.Key == id.Name && raised.Value is TData data)
            {
                handle(data);
            }
        });
        DiagnosticListener.AllListeners.Subscribe(new Observer<DiagnosticListener>(listener =>
        {
            if (listener.Name == DbLoggerCategory.Name)
            {
                listener.Subscribe(events, name => name == id.Name);
            }
        }));
    }

    /// <summary>A listener reports no errors, and its end needs no action.</summary>
    private sealed class Observer<T>(Action<T> handle) : IObserver<T>
    {
        public void OnNext(T value) => handle(value);

        public void OnError(Exception error)
        {
        }

        public void OnCompleted()
        {
        }
    }
}
