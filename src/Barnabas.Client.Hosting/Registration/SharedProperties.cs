using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>Properties that all clients of an application share. Thread-safe.</summary>
internal sealed class SharedProperties(IConfiguration section)
{
    private int _uses;

    public IConfiguration Section { get; } = section;

    /// <summary>Returns true only once, so that only one client warns of the unknown keys.</summary>
    public bool IsFirstUse() => Interlocked.Exchange(ref _uses, 1) == 0;
}
