using System.Text;
using Barnabas.Client.Configuration;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Administration;

/// <summary>The options of an <see cref="AdminClient"/>, with Kafka's defaults. Immutable.</summary>
public sealed record AdminOptions : ClientOptions
{
    public AdminOptions() => (ConnectionsMaxIdleMs, EnableMetricsPush) = (300_000, false);

    /// <summary>
    /// <c>bootstrap.controllers</c>: the <c>host:port</c> of some controllers, separated by commas, instead of <see
    /// cref="ClientOptions.BootstrapServers"/> (KIP-919). Controllers only answer calls about configurations, features, the quorum and the cluster
    /// itself.
    /// </summary>
    public string BootstrapControllers { get; init; } = "";

    /// <summary><c>default.api.timeout.ms</c>: the timeout for a call with all its attempts, unless the call sets its own.</summary>
    public int DefaultApiTimeoutMs { get; init; } = 60_000;

    /// <summary><c>retries</c>: how many times a request is retried. By default only <see cref="DefaultApiTimeoutMs"/> limits this.</summary>
    public int Retries { get; init; } = int.MaxValue;

    /// <summary>
    /// Reads the options from Kafka's properties with their dotted names. Keys that are unknown or have no effect here cause a warning.
    /// </summary>
    /// <exception cref="Errors.ClientConfigurationException">
    /// A value is invalid. The message names the key, the value and what is allowed.
    /// </exception>
    public static AdminOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? logging = null) => AdminTable.Table.FromProperties(properties, logging);

    /// <summary>The options that differ from their defaults, as Kafka's properties with their dotted names.</summary>
    public IReadOnlyDictionary<string, string> ToProperties() => AdminTable.Table.ToProperties(this);

    /// <summary>Set by the console for the connections of its searches.</summary>
    internal bool FetchesRecords { get; init; }

    /// <summary>Set by commands that go on to ask most brokers, so that the connections open while the first calls are made.</summary>
    internal bool AsksAllBrokers { get; init; }

    internal override bool IsBusy => FetchesRecords;

    /// <summary>For <c>ToString</c>: the keys that differ from their default, with secrets hidden.</summary>
    protected override bool PrintMembers(StringBuilder builder) => OptionText.Print(builder, AdminTable.Table, this);
}
