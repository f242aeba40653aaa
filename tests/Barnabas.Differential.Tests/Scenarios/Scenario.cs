using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>A few requests that Apache Kafka and our node get, in each version of <paramref name="Api"/>.</summary>
/// <param name="Name">Unique.</param>
/// <param name="Api">Whose versions it runs through.</param>
/// <param name="Run">Asks the peer in the version.</param>
internal sealed record Scenario(string Name, ApiKey Api, Func<Peer, short, Task> Run)
{
    /// <summary>The first version that it runs in.</summary>
    public short Lowest { get; private init; }

    /// <summary>The last version that it runs in.</summary>
    public short Highest { get; private init; } = short.MaxValue;

    /// <summary>The usual one: a single request.</summary>
    public static Scenario Of<TResponse>(string name, ApiKey api, Func<Peer, IRequest<TResponse>> request)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => new(name, api, (peer, version) => peer.AskAsync(request(peer), version));

    /// <summary>A single request that is said otherwise in some versions.</summary>
    public static Scenario Of<TResponse>(string name, ApiKey api, Func<Peer, short, IRequest<TResponse>> request)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => new(name, api, (peer, version) => peer.AskAsync(request(peer, version), version));

    /// <summary>How long Kafka is waited for, if it never answers the request.</summary>
    public TimeSpan? Silence { get; private init; }

    /// <summary>The scenario in one version only.</summary>
    public Scenario OnlyIn(short version) => this with { Lowest = version, Highest = version };

    /// <summary>The scenario in one version, since each costs the wait: for requests that Kafka never answers. Our node is waited for as always, so being slow looks like no difference.</summary>
    public Scenario UnansweredIn(short version) => OnlyIn(version) with { Silence = TimeSpan.FromSeconds(2) };

    /// <summary>The scenario from a version on: for what earlier ones cannot say.</summary>
    public Scenario From(short version) => this with { Lowest = version };

    /// <summary>The scenario up to a version: for what later ones cannot say.</summary>
    public Scenario Until(short version) => this with { Highest = version };

    /// <summary>A scenario's name without what the name of a topic must not have.</summary>
    public static string Plain(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit));

    /// <summary>A single request about a topic of the scenario's own: a new one in each version, if the request may change it.</summary>
    public static Scenario OnTopic<TResponse>(string name, ApiKey api, Func<Peer, string, IRequest<TResponse>> request, int partitions = 1, params string[] configs)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => new(name, api, async (peer, version) =>
        {
            bool onlyReads = api is ApiKey.Metadata or ApiKey.ListOffsets or ApiKey.OffsetForLeaderEpoch or ApiKey.DescribeConfigs or ApiKey.DescribeLogDirs;
            string topic = await (onlyReads ? peer.ReusedTopicAsync(Plain(name), partitions, configs) : peer.NewTopicAsync(partitions, configs));
            await peer.AskAsync(request(peer, topic), version);
        });
}
