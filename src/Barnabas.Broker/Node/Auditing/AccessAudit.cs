using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Security;
using Barnabas.Network.Brokers;
using Barnabas.Network.Security;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Auditing;

/// <summary>
/// A node's audit of access. Noting an access only counts it, so no request waits for the log. A node without the audit has no
/// instance. Thread-safe.
/// </summary>
internal sealed partial class AccessAudit(int nodeId, long intervalMs, TimeProvider time, ILogger logger)
{
    public const string Name = "barnabas.audit";
    public const string Console = "console", Registry = "registry";
    public const int MaxBytes = 32 << 20;
    public const int MaxLinesPerSecond = 1000;

    private readonly AuditTable _table = new(intervalMs, MaxBytes);
    private long _changes;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Notes the decision on a right. Allocates nothing if the key is known and its text is short.</summary>
    public void Note(ClientConnection client, Right right, string name, bool isAllowed, string? request, string? clientId)
    {
        var key = new AuditKey(client.ListenerName, client.PrincipalText, client.Host, Enum.GetName(right.Operation)!, isAllowed)
        {
            ResourceType = Enum.GetName(right.Type),
            Resource = name,
        };
        Note(key, client, request, clientId is null ? null : PrintableText.Truncate(clientId, AuditDetails.MaxClientId));
    }

    /// <summary>The principal is null if the login has failed. The name that was tried stays out, because it may be a misplaced password.</summary>
    public void NoteLogin(string service, EndPoint? remote, KafkaPrincipal? principal, string mechanism)
    {
        var client = new ClientConnection(service, remote);
        Note(new AuditKey(service, principal?.ToString(), client.Host, AuditKey.Login, principal is not null), client, mechanism, null);
    }

    /// <summary>Notes an HTTP call without its query. The principal is null if the caller is unknown.</summary>
    public void NoteCall(string service, IPAddress peer, KafkaPrincipal? principal, string method, string target, bool isAllowed)
    {
        var client = new ClientConnection(service, new IPEndPoint(peer, 0));
        string route = $"{method} {target.Split('?', 2)[0]}";
        Note(new AuditKey(service, principal?.ToString(), client.Host, route, isAllowed), client, null, null);
    }

    /// <summary>Notes a change with its description, or the refusal of one with the reason.</summary>
    public void NoteChange(ChangeAuthor author, ResourceType type, string? resource, string text, bool isAllowed)
    {
        var key = new AuditKey(author.Service, author.Principal, author.Host, author.Operation, isAllowed)
        {
            ResourceType = Enum.GetName(type),
            Resource = resource,
            Change = new AuditedChange(text, isAllowed ? Interlocked.Increment(ref _changes) : 0, author.IsForwarded),
        };
        string? clientId = author.ClientId is null ? null : PrintableText.Truncate(author.ClientId, AuditDetails.MaxClientId);
        string owner = MemoryOwners.Of(author.Principal, IPAddress.TryParse(author.Host, out var address) ? address : null);
        _table.Add(key, new AuditDetails(NowMs, author.Request, clientId), owner);
    }

    /// <summary>Writes one second's worth of lines, and may wait for the log. Returns whether more may be due.</summary>
    public bool WriteDue()
    {
        List<AuditLine> lines = _table.Take(time.MonotonicMs, MaxLinesPerSecond);
        foreach (AuditLine line in lines)
        {
            string json = AuditJson.Of(line, nodeId);
            Log(LogLevel.Information, json);
        }

        if (_table.TakeDropped() is { Count: > 0 } dropped)
        {
            string json = AuditJson.OfDropped(NowMs, dropped.Count, dropped.Owner, nodeId);
            Log(LogLevel.Warning, json);
        }

        return lines.Count == MaxLinesPerSecond;
    }

    /// <summary>Writes everything that has been counted, once the node serves no more requests.</summary>
    public void WriteAll()
    {
        _table.EndAllIntervals();
        bool hasMore = true;
        while (hasMore)
        {
            hasMore = WriteDue();
        }
    }

    private void Note(in AuditKey key, ClientConnection client, string? request, string? clientId)
    {
        var details = new AuditDetails(NowMs, request, clientId);
        if (!_table.TryCount(key, details))
        {
            _table.Add(key, details, MemoryOwners.Of(key.Principal, client.Address));
        }
    }

    [LoggerMessage(Message = "{Json}")]
    private partial void Log(LogLevel level, string json);
}
