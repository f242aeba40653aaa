using System.Collections.Concurrent;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>The topics that a host declares, which its producers must not create with the brokers' defaults. Thread-safe.</summary>
internal sealed class DeclaredNames
{
    private readonly ConcurrentDictionary<(string? Servers, string Topic), bool> _names = [];

    public static ProducerOptions Guard(ProducerOptions options, IServiceProvider services) =>
        services.GetService<DeclaredNames>() is { } declared ? options with { IsDeclaredTopic = declared.Contains } : options;

    public void Add(ClientOptions client, NewTopic[] topics)
    {
        foreach (NewTopic topic in topics)
        {
            _names[(client.BootstrapServers, topic.Name)] = true;
        }
    }

    private bool Contains(ClientOptions client, string topic) => _names.ContainsKey((client.BootstrapServers, topic));
}
