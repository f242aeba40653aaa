using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Access;

/// <summary>A request that every user sends.</summary>
internal sealed record Row(string Name, ApiKey Api, Func<Cell, Task> Run)
{
    public short Lowest { get; init; }

    public short Highest { get; init; } = short.MaxValue;

    /// <summary>Whether the request needs no right. For all others, ACLs must make a difference, or the row would prove nothing.</summary>
    public bool IsOpen { get; init; }

    /// <summary>The only kind of listener on which the row runs, if the API means something else on the other.</summary>
    public ApiListeners? Only { get; init; }

    /// <summary>Apache Kafka's controller offers the API but fails every request. Ours answers, and must do so like Apache Kafka's broker.</summary>
    public bool IsJudgedByBroker { get; init; }

    /// <summary>Whether all accounts may ask at once, which is much faster: each sends a single request that changes no other's answer.</summary>
    public bool IsConcurrent { get; init; }

    /// <summary>Runs before the row's first cell.</summary>
    public Func<SecuredNode, Task>? Prepare { get; init; }

    public static Row Of<TResponse>(Func<Cell, IRequest<TResponse>> request, string variant = "", Action<TResponse>? reduce = null)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        var api = Enum.Parse<ApiKey>(typeof(TResponse).Name[..^"Response".Length]);
        return new($"{api} {variant}".Trim(), api, cell => cell.Peer.AskAsync(request(cell), cell.Version, reduce: reduce)) { IsConcurrent = true };
    }
}
