using Barnabas.Broker.Changes;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>Creates topics when clients request their metadata (<c>auto.create.topics.enable</c>). Thread-safe: simultaneous requests for the same topic all succeed.</summary>
internal sealed class AutoTopicCreation
{
    /// <summary>How long a client waits for the topic. After that it gets UNKNOWN_TOPIC_OR_PARTITION and retries.</summary>
    private const int TimeoutMs = 5_000;

    /// <summary>Leaves the number of partitions or replicas to the controller.</summary>
    private const short ControllersDefault = -1;

    private readonly IActiveController _controller;
    private readonly ChangeLog _changes;
    private readonly Func<BrokerConfiguration> _configuration;
    private readonly Func<string, Task<CreateTopicsRequest.CreatableTopic?>> _prepareInternal;
    private readonly TimeProvider _time;
    private readonly CreationWarnings _warnings;

    internal AutoTopicCreation(
        IActiveController controller,
        ChangeLog changes,
        Func<BrokerConfiguration> configuration,
        Func<string, Task<CreateTopicsRequest.CreatableTopic?>> prepareInternal,
        TimeProvider time,
        ILogger logger)
    {
        _controller = controller;
        _changes = changes;
        _configuration = configuration;
        _prepareInternal = prepareInternal;
        _time = time;
        _warnings = new CreationWarnings(logger);
    }

    /// <summary>
    /// Creates topics and returns those that failed. All others are in the metadata when this completes, including any that another broker created first.
    /// </summary>
    public Task<IReadOnlyDictionary<string, ErrorCode>> CreateAsync(IReadOnlyCollection<string> names) => CreateAsync(names, client: null);

    /// <summary>Creates topics for a client, which needs CREATE on the cluster or on each topic. A null client stands for the broker itself.</summary>
    internal async Task<IReadOnlyDictionary<string, ErrorCode>> CreateAsync(IReadOnlyCollection<string> names, RequestContext? client)
    {
        var failures = new Dictionary<string, ErrorCode>(StringComparer.Ordinal);
        var request = new CreateTopicsRequest { TimeoutMs = TimeoutMs };
        foreach (string name in names)
        {
            if (client is not null && !client.Has(Right.CreateInCluster) && !client.May(Right.CreateTopic, name))
            {
                failures.Add(name, ErrorCode.TopicAuthorizationFailed);
            }
            else if (TopicName.Fault(name) is not null)
            {
                failures.Add(name, ErrorCode.InvalidTopicException);
            }
            else
            {
                BrokerConfiguration current = _configuration();
                request.Topics.Add(await _prepareInternal(name).ConfigureAwait(false) ?? new()
                {
                    Name = name,
                    NumPartitions = current.OverridesController(ServerConfigs.NumPartitions)
                        ? current.NumPartitions
                        : ControllersDefault,
                    ReplicationFactor = (short?)current.GetIfSet(ServerConfigs.DefaultReplicationFactor) ?? ControllersDefault,
                });
            }
        }

        if (request.Topics.Count == 0)
        {
            return failures;
        }

        var answer = await ControllerAnswer<CreateTopicsResponse>.AskAsync(
            () => _changes.CreateTopicsAsync(_controller, client, request), TimeoutMs, _time).ConfigureAwait(false);
        if (answer.Response is null)
        {
            request.Topics.ForEach(topic => _warnings.OnNoController(topic.Name));
            return failures;
        }

        foreach (var topic in answer.Response.Topics)
        {
            if (topic.ErrorCode is not (ErrorCode.None or ErrorCode.TopicAlreadyExists or ErrorCode.ThrottlingQuotaExceeded))
            {
                failures[topic.Name] = topic.ErrorCode;
                _warnings.OnRefused(topic.Name, topic.ErrorCode, topic.ErrorMessage);
            }
        }

        return failures;
    }
}
