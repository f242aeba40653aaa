using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Balancing;

/// <summary>Collects changes of settings, and sends them. Those of one resource take effect together.</summary>
internal sealed class SettingChanges
{
    private readonly Dictionary<(ConfigResource Resource, string Key), (Operation Operation, string? Value)> _changes = [];

    /// <summary>Numbered as on the wire.</summary>
    public enum Operation : sbyte
    {
        Set,
        Delete,
        Append,
        Subtract,
    }

    /// <summary>Whether the brokers only check the changes.</summary>
    public bool ValidateOnly { get; init; }

    public SettingChanges Add(ConfigResource resource, string key, Operation operation, string? value = null)
    {
        _changes[(resource, key)] = (operation, value);
        return this;
    }

    public SettingChanges Record(params IEnumerable<JournalEntry> entries) => Journal(entries, Operation.Set, "1");

    public SettingChanges Erase(params IEnumerable<JournalEntry> entries) => Journal(entries, Operation.Delete, null);

    public SettingChanges Rates(IEnumerable<RateEntry> rates, Operation operation)
    {
        foreach (RateEntry rate in rates)
        {
            string? value = operation == Operation.Set ? $"{rate.Value}" : null;
            Add(new ConfigResource(ConfigResourceType.Broker, rate.Broker), rate.Setting, operation, value);
        }

        return this;
    }

    /// <summary>Sends a broker's own settings to that broker, and all others to <paramref name="controller"/>.</summary>
    public async Task SendAsync(IBrokerRequests brokers, int controller)
    {
        foreach (var resources in _changes.GroupBy(static change => change.Key.Resource).GroupBy(changes => BrokerOf(changes.Key)))
        {
            var request = new IncrementalAlterConfigsRequest { ValidateOnly = ValidateOnly };
            request.Resources.AddRange(resources.Select(static changes => new IncrementalAlterConfigsRequest.AlterConfigsResource
            {
                ResourceType = (sbyte)changes.Key.Type,
                ResourceName = changes.Key.Name,
                Configs =
                [
                    .. changes.Select(static change => new IncrementalAlterConfigsRequest.AlterableConfig
                    {
                        Name = change.Key.Key,
                        ConfigOperation = (sbyte)change.Value.Operation,
                        Value = change.Value.Value,
                    }),
                ],
            }));
            var response = await brokers.SendAsync(resources.Key, request).ConfigureAwait(false);
            foreach (var result in response.Responses.Where(static result => result.ErrorCode != ErrorCode.UnknownTopicOrPartition))
            {
                string owner = result.ResourceName.Length == 0 ? "the cluster" : $"'{result.ResourceName}'";
                BalancingException.ThrowIfFailed(result.ErrorCode, $"change the settings of {owner}", result.ErrorMessage);
            }
        }

        int BrokerOf(ConfigResource resource) =>
            resource.Type == ConfigResourceType.Broker && int.TryParse(resource.Name, out int id) ? id : controller;
    }

    private SettingChanges Journal(IEnumerable<JournalEntry> entries, Operation operation, string? value)
    {
        foreach (JournalEntry entry in entries)
        {
            Add(ConfigResource.ClusterDefault, entry.Key, operation, value);
        }

        return this;
    }
}
