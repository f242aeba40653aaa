using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Decides who may use a console, and as whom it calls the cluster. A <see cref="Refusal"/> keeps a request out. Thread-safe.</summary>
internal abstract class SessionSource : IAsyncDisposable
{
    /// <summary>Whether users sign in, so that a login which fails at a broker can be repeated in the browser.</summary>
    public abstract bool HasSignIn { get; }

    /// <summary>The setting or flag that makes this console read-only, or null if it accepts changes.</summary>
    public abstract string? ReadOnlySetting { get; }

    /// <summary>Checks the host name and the peer of every request. Returns false if it has responded itself.</summary>
    public abstract bool Admit(HttpContext http);

    /// <summary>Serves the steps of a sign-in at an identity provider. Returns false for any other request.</summary>
    public virtual Task<bool> TryServeSignInAsync(HttpContext http) => Task.FromResult(false);

    /// <summary>Starts the user's survey while the browser loads the app. If it fails, the page's own call tries again and reports why.</summary>
    public abstract void Prefetch(HttpContext http);

    /// <summary>Serves <c>/api/session</c>.</summary>
    public abstract Task<SessionStatus> ServeAsync(HttpContext http);

    /// <summary>Called again for each event of a stream, so that a stream does not outlive a session or a permission.</summary>
    public abstract ApiCall BeginCall(HttpContext http);

    /// <summary>Called for a request that is forbidden, by the console or by a broker.</summary>
    public virtual void OnForbidden(HttpContext http)
    {
    }

    public abstract ValueTask DisposeAsync();
}
