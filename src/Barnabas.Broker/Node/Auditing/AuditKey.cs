using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Broker.Auditing;

/// <summary>The accesses with one key share a line of the audit. Immutable.</summary>
/// <param name="Service">Where the client came in: a listener's name, the console or the registry.</param>
/// <param name="Principal">Null if the client is unknown, as after a failed login.</param>
/// <param name="Host">The client's address.</param>
/// <param name="Operation">An operation as ACLs name it, an HTTP method with its path, or <see cref="Login"/>.</param>
/// <param name="IsAllowed">False for a refusal.</param>
internal readonly record struct AuditKey(string Service, string? Principal, string Host, string Operation, bool IsAllowed)
{
    public const string Login = "Logon";

    /// <summary>Clients choose much of the text. The name of a topic always fits.</summary>
    public const int MaxText = 500;

    public string? Principal { get; } = Cut(Principal);

    public string Operation { get; } = PrintableText.Truncate(Operation, MaxText);

    public string? ResourceType { get; init; }

    public string? Resource { get; init => field = Cut(value); }

    /// <summary>Null for an access.</summary>
    public AuditedChange? Change { get; init; }

    public int TextLength =>
        Service.Length + Host.Length + Operation.Length + (Principal?.Length ?? 0) + (Resource?.Length ?? 0) + (Change?.Text.Length ?? 0);

    /// <summary>Every request pays for the hash, so it leaves out the fields that have few values.</summary>
    public override int GetHashCode() => HashCode.Combine(Principal, Host, Resource ?? Operation, Change);

    private static string? Cut(string? text) => text is null ? null : PrintableText.Truncate(text, MaxText);
}

/// <summary>A change, or its refusal. Immutable.</summary>
/// <param name="Text">What has changed, or why it was refused.</param>
/// <param name="Number">Gives each change a line of its own. Zero for refusals, whose repeats share a line.</param>
/// <param name="IsForwarded">Whether a broker has passed it on to this controller, and has a line too.</param>
internal sealed record AuditedChange(string Text, long Number, bool IsForwarded);
