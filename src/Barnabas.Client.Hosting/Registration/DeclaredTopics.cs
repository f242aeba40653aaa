using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>
/// Creates the missing topics of one declaration before the host starts its services, or as soon as the cluster allows.
/// Existing topics are only compared.
/// </summary>
internal sealed partial class DeclaredTopics(NewTopic[] topics, ClientOptions client, StartDelay delay, ILogger<DeclaredTopics> logger)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, bool> _missing = [];
    private readonly TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private AdminClient? _admin;

    /// <summary>Completes when all topics exist.</summary>
    public Task Created => _created.Task;

    public static void Register(IServiceCollection services, IEnumerable<NewTopic> topics, Func<IServiceProvider, ClientOptions> client)
    {
        ArgumentNullException.ThrowIfNull(topics);
        NewTopic[] declared = [.. topics];
        StartDelay.Register(services);
        services.TryAddSingleton(static _ => new DeclaredNames());

        // In first place, because only consumers with no other service between them stop together.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider =>
        {
            ClientOptions options = client(provider);
            provider.GetRequiredService<DeclaredNames>().Add(options, declared);
            return new DeclaredTopics(
                declared, options, provider.GetRequiredService<StartDelay>(), provider.GetRequiredService<ILogger<DeclaredTopics>>());
        }));
    }

    /// <summary>The host's declarations that have a topic which this client reads.</summary>
    public static DeclaredTopics[] Of(IServiceProvider services, ClientOptions reader, Func<string, bool> reads) =>
        [.. services.GetServices<IHostedService>().OfType<DeclaredTopics>().Where(declared => declared.Concerns(reader, reads))];

    /// <summary>Whether the topic was missing, so that all its records are younger than the host.</summary>
    public bool IsNew(string topic) => _missing.ContainsKey(topic);

    public Task StartingAsync(CancellationToken cancellationToken) => StartAsync(cancellationToken);

    /// <exception cref="ClientConfigurationException">The brokers find a declaration invalid.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_admin is not null)
        {
            return;
        }

        _admin = SideClients.AdminLike(client);
        await base.StartAsync(CancellationToken.None).ConfigureAwait(false);
        await delay.WaitAsync(ExecuteTask!, _admin.Cluster, cancellationToken).ConfigureAwait(false);
        if (ExecuteTask!.IsFaulted)
        {
            await ExecuteTask.ConfigureAwait(false);
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (ExecuteTask is { IsFaulted: true } && Environment.ExitCode == 0)
        {
            // A program that catches the host's exception would otherwise exit with 0.
            Environment.ExitCode = 1;
        }

        return Task.CompletedTask;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        AdminClient admin = _admin!;
        await using (admin.ConfigureAwait(false))
        {
            for (int attempt = 1; !Created.IsCompleted; attempt++)
            {
                try
                {
                    await Task.WhenAll(topics.Select(topic => EnsureAsync(admin, topic, stoppingToken))).ConfigureAwait(false);
                    _created.SetResult();
                }
                catch (KafkaException failure) when (!IsInvalid(failure.Code))
                {
                    NotCreated(failure, string.Join(", ", topics.Select(static topic => topic.Name)));
                    await Task.Delay(ExponentialBackoff.After(attempt, Backoff, MaxBackoff), client.Time, stoppingToken).ConfigureAwait(false);
                }
                catch (KafkaException refusal)
                {
                    throw new ClientConfigurationException(refusal.Message);
                }
            }
        }
    }

    /// <summary>Other refusals may pass: brokers and ACLs can arrive after the application.</summary>
    private static bool IsInvalid(ErrorCode code) => code is ErrorCode.InvalidConfig or ErrorCode.InvalidPartitions
        or ErrorCode.InvalidTopicException or ErrorCode.InvalidRequest or ErrorCode.PolicyViolation;

    private bool Concerns(ClientOptions reader, Func<string, bool> reads) =>
        reader.BootstrapServers == client.BootstrapServers && topics.Any(topic => reads(topic.Name));

    /// <summary>Looks first, because a client that may not create topics is refused even if they exist.</summary>
    private async Task EnsureAsync(AdminClient admin, NewTopic topic, CancellationToken cancellation)
    {
        var found = (await admin.DescribeTopicsAsync([topic.Name], cancellation: cancellation).ConfigureAwait(false))[topic.Name];
        if (found.Error?.Code == ErrorCode.UnknownTopicOrPartition)
        {
            _missing[topic.Name] = true;
            switch ((await admin.CreateTopicsAsync([topic], cancellation: cancellation).ConfigureAwait(false))[topic.Name].Error)
            {
                case null:
                    TopicCreated(topic.Name);
                    break;
                case { Code: not ErrorCode.TopicAlreadyExists } error:
                    throw error.Told($"The declared topic {topic.Name} cannot be created: {error.Message}");
            }

            // The brokers learn of the topic a moment after the controller.
            await admin.Cluster.RequireTopicsAsync([topic.Name], cancellation).ConfigureAwait(false);
            found = (await admin.DescribeTopicsAsync([topic.Name], cancellation: cancellation).ConfigureAwait(false))[topic.Name];
        }

        var partitions = found.Value.Partitions;
        Compare(topic, nameof(topic.Partitions), $"{topic.Partitions}", $"{partitions.Length}");
        Compare(topic, nameof(topic.ReplicationFactor), $"{topic.ReplicationFactor}", $"{partitions.Min(static one => (int?)one.Replicas.Length)}");
        if (!topic.Configs.IsEmpty)
        {
            var resource = ConfigResource.Topic(topic.Name);
            var config = (await admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
            foreach (var (key, value) in topic.Configs)
            {
                Compare(topic, key, value, config.IsSuccess ? config.Value.Find(key)?.Value : $"unknown ({config.Error.Code})");
            }
        }
    }

    private void Compare(NewTopic topic, string setting, string declared, string? actual)
    {
        if (declared.Length > 0 && !declared.Equals(actual, StringComparison.OrdinalIgnoreCase))
        {
            Differs(topic.Name, setting, declared, actual);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Created the topic {Topic}.")]
    private partial void TopicCreated(string topic);

    [LoggerMessage(2, LogLevel.Warning, "The declared topics {Topics} cannot be created yet. The host keeps trying.")]
    private partial void NotCreated(Exception failure, string topics);

    [LoggerMessage(3, LogLevel.Warning, "The topic {Topic} is declared with {Setting} = {Declared}, but has {Actual}. "
        + "Existing topics are not changed: alter the topic, or the declaration.")]
    private partial void Differs(string topic, string setting, string declared, string? actual);
}
