using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Metadata: a request for all topics has an empty list in v0 and a null list from v1 on. v1 adds the controller, racks and internal topics; v2 the cluster id;
/// v4 whether topics may be created; v5 offline replicas; v7 leader epochs; v8 authorized operations (those of the cluster only until v10); v10 topic ids in
/// responses, v12 in requests; v13 an error for the whole request. Thread-safe.
/// </summary>
internal sealed class MetadataHandler(
    BrokerIdentity identity,
    Func<MetadataImage> image,
    Func<BrokerConfiguration> configuration,
    AutoTopicCreation autoCreation) : ApiHandler<MetadataRequest, MetadataResponse>
{
    private const short FirstVersionWithNullForAll = 1;
    private const short FirstVersionWithRequestedIds = 12;

    private readonly DescribedTopics _described = new();
    private Task _lastTurn = Task.CompletedTask;

    internal RecentDeletions? Deletions { get; init; }

    /// <summary>Null outside a node.</summary>
    internal Threads? Threads { get; init; }

    /// <summary>Needs DESCRIBE on each topic, which is checked with the topic. A list of all topics leaves the others out.</summary>
    private protected override MetadataResponse? Authorize(RequestContext context, MetadataRequest request) => null;

    protected override ValueTask<MetadataResponse?> AnswerAsync(RequestContext context, MetadataRequest request)
    {
        if (IsMalformed(context.ApiVersion, request))
        {
            return new(Refused(request, ErrorCode.InvalidRequest));
        }

        var current = image();
        if (Threads is { } threads && IsForAll(context.ApiVersion, request)
            && _described.IsCostly(current, context.Connection.ListenerName, context.ApiVersion))
        {
            return AnswerInTurnAsync(context, request, threads);
        }

        if (Missing(context, request, current) is not { Count: > 0 } missing || !MayCreate(request))
        {
            return new(Answer(context, request, current, creationErrors: null));
        }

        return CreateAndAnswerAsync(context, request, missing);
    }

    /// <summary>After a change, many clients ask at once. The first does the work, and the others share the result.</summary>
    private async ValueTask<MetadataResponse?> AnswerInTurnAsync(RequestContext context, MetadataRequest request, Threads threads)
    {
        var turn = new Completion(threads);
        try
        {
            await Interlocked.Exchange(ref _lastTurn, turn.Task).ConfigureAwait(false);
            await threads.Yield().ConfigureAwait(false);
            return Answer(context, request, image(), creationErrors: null);
        }
        finally
        {
            turn.Complete();
        }
    }

    private async ValueTask<MetadataResponse?> CreateAndAnswerAsync(RequestContext context, MetadataRequest request, IReadOnlyCollection<string> missing)
    {
        List<string> hidden = DeletionsFor(context, request) is { } deletions ? [.. missing.Where(deletions.TryHide)] : [];
        var errors = await autoCreation.CreateAsync(missing, context).ConfigureAwait(false);
        hidden.ForEach(name => Deletions!.KeepHidden(name));
        return Answer(context, request, image(), errors);
    }

    /// <summary>
    /// Only a client that deletes topics is taken to wait for that. A librdkafka producer would retry only after a second, or
    /// fail its records if a topic that it knew is missing.
    /// </summary>
    private RecentDeletions? DeletionsFor(RequestContext context, MetadataRequest request) =>
        context.Connection is { HasDeletedTopics: true, HasProduced: false } && MayCreate(request) ? Deletions : null;

    private bool MayCreate(MetadataRequest request) => request.AllowAutoTopicCreation && configuration().AutoCreateTopicsEnable;

    private MetadataResponse Answer(
        RequestContext context,
        MetadataRequest request,
        MetadataImage current,
        IReadOnlyDictionary<string, ErrorCode>? creationErrors)
    {
        var view = new ListenerView(current.Cluster, context.Connection.ListenerName);
        var topics = new TopicMetadata(view, context.ApiVersion, request.IncludeTopicAuthorizedOperations ? context.OperationsOnTopic : null);
        var response = new MetadataResponse
        {
            ClusterId = identity.ClusterId,
            ControllerId = view.ControllerFor(identity.NodeId),
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations ? context.OperationsOnCluster() : AuthorizedOperations.NotAsked,
        };
        foreach (var (broker, endpoint) in view.AliveBrokers)
        {
            response.Brokers.Add(new() { NodeId = broker.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = broker.Rack });
        }

        if (IsForAll(context.ApiVersion, request))
        {
            AddAll(context, request, current, response);
        }
        else if (NamesTopicsById(request))
        {
            AddById(context, request, current, topics, response);
        }
        else
        {
            AddByName(context, request, current, topics, response, creationErrors);
        }

        return response;
    }

    private void AddAll(RequestContext context, MetadataRequest request, MetadataImage current, MetadataResponse response)
    {
        var all = _described.Of(current, context.Connection.ListenerName, context.ApiVersion);
        if (!context.HasAcls && !request.IncludeTopicAuthorizedOperations)
        {
            response.Topics = all;
            return;
        }

        response.Topics.EnsureCapacity(all.Count);
        foreach (var topic in all)
        {
            if (context.Has(Right.DescribeTopic, topic.Name!))
            {
                response.Topics.Add(request.IncludeTopicAuthorizedOperations
                    ? TopicMetadata.WithOperations(topic, context.OperationsOnTopic(topic.Name!))
                    : topic);
            }
        }
    }

    /// <summary>If any topic is requested by id, topics that are requested only by name are ignored.</summary>
    private static void AddById(RequestContext context, MetadataRequest request, MetadataImage current, TopicMetadata topics, MetadataResponse response)
    {
        HashSet<Guid> seen = [];
        foreach (var asked in request.Topics!)
        {
            if (asked.TopicId != Guid.Empty && seen.Add(asked.TopicId))
            {
                response.Topics.Add(current.Topics.Find(asked.TopicId) switch
                {
                    null => new() { ErrorCode = ErrorCode.UnknownTopicId, Name = null, TopicId = asked.TopicId },
                    var topic when context.May(Right.DescribeTopic, topic.Name) => topics.Of(topic),
                    _ => new() { ErrorCode = ErrorCode.TopicAuthorizationFailed, Name = null, TopicId = asked.TopicId },
                });
            }
        }
    }

    private void AddByName(
        RequestContext context,
        MetadataRequest request,
        MetadataImage current,
        TopicMetadata topics,
        MetadataResponse response,
        IReadOnlyDictionary<string, ErrorCode>? creationErrors)
    {
        RecentDeletions? deletions = DeletionsFor(context, request);
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (var asked in request.Topics!)
        {
            string name = asked.Name!;
            if (!seen.Add(name))
            {
                continue;
            }

            if (!context.May(Right.DescribeTopic, name))
            {
                response.Topics.Add(new() { ErrorCode = ErrorCode.TopicAuthorizationFailed, Name = name });
                continue;
            }

            if (current.Topics.Find(name) is { } topic && deletions?.IsHidden(name) != true)
            {
                response.Topics.Add(topics.Of(topic));
                continue;
            }

            var error = TopicName.Fault(name) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException;
            response.Topics.Add(topics.Missing(name, creationErrors?.GetValueOrDefault(name, error) ?? error));
        }
    }

    /// <summary>Returns the topics that are requested by name and may be described, but do not exist.</summary>
    private static HashSet<string>? Missing(RequestContext context, MetadataRequest request, MetadataImage current)
    {
        if (IsForAll(context.ApiVersion, request) || NamesTopicsById(request))
        {
            return null;
        }

        HashSet<string>? missing = null;
        foreach (var asked in request.Topics!)
        {
            if (current.Topics.Find(asked.Name!) is null && context.Has(Right.DescribeTopic, asked.Name!))
            {
                (missing ??= new(StringComparer.Ordinal)).Add(asked.Name!);
            }
        }

        return missing;
    }

    private static bool IsForAll(short version, MetadataRequest request) =>
        request.Topics is null || (version < FirstVersionWithNullForAll && request.Topics.Count == 0);

    private static bool NamesTopicsById(MetadataRequest request) => request.Topics!.Exists(static topic => topic.TopicId != Guid.Empty);

    /// <summary>Requests of v10 and v11 have fields for topic ids, but brokers do not accept ids in them.</summary>
    private static bool IsMalformed(short version, MetadataRequest request) => request.Topics is not null && request.Topics.Exists(topic =>
        (topic.TopicId == Guid.Empty && topic.Name is null) || (version < FirstVersionWithRequestedIds && (topic.TopicId != Guid.Empty || topic.Name is null)));

    private static MetadataResponse Refused(MetadataRequest request, ErrorCode error)
    {
        var response = new MetadataResponse { ErrorCode = error };
        foreach (var topic in request.Topics!)
        {
            response.Topics.Add(new() { ErrorCode = error, Name = topic.Name ?? "", TopicId = topic.TopicId });
        }

        return response;
    }
}
