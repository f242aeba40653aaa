using System.Globalization;
using System.Text.Json;
using Barnabas.Broker;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Changes;
using Barnabas.Client.Administration;
using Barnabas.Memory;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Status;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Rest;
using Barnabas.WebConsole.Sessions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Barnabas.WebConsole.Serving;

/// <summary>One request to the JSON API, made in a session.</summary>
internal sealed class ApiCall(HttpContext http, Session session, KafkaBroker? node, MemoryBudget budget)
{
    private CancellationToken? _aborted;
    private object? _body;

    public Session Session => session;

    /// <summary>Null if the console runs by itself, for a cluster elsewhere.</summary>
    public KafkaBroker? Node => node;

    /// <summary>Calls the schema registry as this user. Null if there is no registry.</summary>
    public RegistryCall? Registry => session.Registry;

    /// <summary>Null unless the node's audit is on.</summary>
    public ConsoleAudit? Audit { get; } = http.Features.Get<ConsoleAudit>();

    public bool HasBody => http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false;

    public AdminClient Admin => session.Admin;

    /// <summary>Who pays for the call's memory and work: the user, or without a login the address.</summary>
    public string Owner { get; } = MemoryOwners.Of(session.User is { } user ? $"User:{user}" : null, SiteRules.PeerOf(http));

    /// <summary>Counts what the request holds until its response has been sent. The events of a stream share it.</summary>
    public MemoryLease Memory => (MemoryLease)(http.Items[typeof(ApiCall)] ??= OpenLease());

    /// <summary>Counts the request's parsed schemas, which outlive the pages of a stream.</summary>
    public MemoryLease SchemaMemory => (MemoryLease)(http.Items[nameof(SchemaMemory)] ??= OpenLease());

    /// <summary>Fires when the client disconnects, or stops the action.</summary>
    public CancellationToken Aborted => _aborted ?? http.RequestAborted;

    /// <summary>Other requests can reach it once <see cref="BeginAction"/> has found its id.</summary>
    public RunningAction Action { get => field ??= new(); private set; }

    /// <summary>The stakes of the plan that the user has confirmed. Null for a script that sends none.</summary>
    public Stakes? Shown => Text("shown") is { } json ? JsonSerializer.Deserialize(json, ApiJson.Of<Stakes>(ApiJson.Strict)) : null;

    /// <summary>A required parameter. Names travel in the query, since a group may be called "a/b" or "..".</summary>
    public string this[string name] => (string?)http.Request.Query[name] ?? throw new Refusal($"The parameter {name} is missing.");

    public static async Task<T> ReadAsync<T>(HttpContext http)
    {
        // Given a stream, the serializer rents buffers of up to twice its size, which the shared pool keeps for each thread.
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, HttpTransfer.PieceBytes, http.RequestAborted);
        ReadOnlySpan<byte> json = body.GetBuffer().AsSpan(0, (int)body.Length);
        return RequestJson.Read<T>(TextFile.WithoutMark(json));
    }

    /// <summary>An action and the check of its plan both read the body.</summary>
    public async Task<T> ReadAsync<T>() => (T)(_body ??= (await ReadAsync<T>(http))!);

    public void BeginAction()
    {
        if (Number("action") is { } id)
        {
            Action = session.Actions[id];
            var either = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, Action.Stopping);
            http.Response.RegisterForDispose(either);
            _aborted = either.Token;
        }
    }

    /// <summary>An optional parameter.</summary>
    public int? Number(string name) => (string?)http.Request.Query[name] is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number
        : throw new Refusal($"The parameter {name} must be a number.");

    /// <summary>An optional parameter.</summary>
    public string? Text(string name) => http.Request.Query[name];

    public Task<Survey> SurveyAsync() => session.Surveys.CurrentAsync().WaitAsync(Aborted);

    public Task<ClusterStatus> StatusAsync() => session.Status.CurrentAsync().WaitAsync(Aborted);

    /// <summary>The brokers log the details of a change, but see this node's address instead of the browser's.</summary>
    public void LogChange() => node?.Changes.Write(
        new ChangeAuthor(AccessAudit.Console, $"User:{session.User ?? "ANONYMOUS"}", $"{SiteRules.PeerOf(http)}"),
        "console",
        new Change(ErrorCode.None, $"called {Change.Quote($"{http.Request.Method} {http.Request.Path}")}"));

    private MemoryLease OpenLease()
    {
        var lease = budget.Open(Owner, MemoryUse.Console);
        http.Response.RegisterForDispose(lease);
        return lease;
    }
}
