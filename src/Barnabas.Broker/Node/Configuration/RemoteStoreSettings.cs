using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The store that a broker's file names: none, an address, or one that Barnabas cannot use. The last does not stop the start,
/// because such files started before Barnabas had tiered storage. Immutable.
/// </summary>
/// <param name="Address">Null unless there is a store that can be used.</param>
/// <param name="Unsupported">Why the configured store cannot be used: a clause without a full stop and without secrets.</param>
internal sealed record RemoteStoreSettings(StoreAddress? Address, string? Unsupported)
{
    public static RemoteStoreSettings None { get; } = new(null, null);

    /// <summary>Lists the keys below the plug-in's prefix that have no effect on this store. Empty if there are none.</summary>
    public string UnusedKeys { get; init; } = "";

    public static RemoteStoreSettings Read(BrokerConfiguration configuration)
    {
        string url = configuration.Get(TieredStorageConfigs.RemoteStorageUrl);
        if (url.Length == 0 && !configuration.Get(TieredStorageConfigs.RemoteLogStorageSystemEnable))
        {
            return None;
        }

        if ((ErrorOfClasses(configuration, hasUrl: url.Length > 0) ?? ErrorOfMetadataTopic(configuration)) is { } error)
        {
            return new RemoteStoreSettings(null, SecretText.Redact(error));
        }

        string prefix = configuration.Get(TieredStorageConfigs.RemoteLogStorageManagerImplPrefix);
        var pluginKeys = new AivenKeys(configuration.Unknown.Below(prefix));
        try
        {
            StoreAddress address = url.Length > 0 ? pluginKeys.AddLogin(StoreAddress.Parse(url)) : pluginKeys.Address();
            if (ErrorOf(address) is { } reason)
            {
                return new RemoteStoreSettings(null, reason);
            }

            string unused = configuration.Unknown.ForLog(pluginKeys.Unused.Select(key => prefix + key));
            return new RemoteStoreSettings(address, null) { UnusedKeys = unused };
        }
        catch (FormatException failure)
        {
            return new RemoteStoreSettings(null, $"in the keys {prefix}*, {failure.Message}");
        }
    }

    private static string? ErrorOf(StoreAddress address)
    {
        // These texts appear in messages, and the prefix in every key.
        string shown = $"{address} {(address as S3Address)?.CredentialsFile}".TrimEnd();
        if (SecretText.Redact(shown) is var redacted && redacted != shown)
        {
            return $"{redacted} contains a secret; a backslash at the end of a line joins it with the next";
        }

        return ObjectStoreFactory.ErrorOf(address);
    }

    private static string? ErrorOfMetadataTopic(BrokerConfiguration configuration)
    {
        try
        {
            _ = RemoteMetadataSettings.Of(configuration);
            return null;
        }
        catch (FormatException failure)
        {
            return failure.Message.TrimEnd('.');
        }
    }

    private static string? ErrorOfClasses(BrokerConfiguration configuration, bool hasUrl)
    {
        ConfigKey<string> metadataKey = TieredStorageConfigs.RemoteLogMetadataManagerClassName;
        string metadataClass = configuration.Get(metadataKey);
        if (metadataClass != ConfigTable.Broker[metadataKey.Name].DefaultText)
        {
            return $"{metadataKey.Name} is {metadataClass}, and Barnabas keeps the metadata of remote segments only in __remote_log_metadata";
        }

        ConfigKey<string?> storageKey = TieredStorageConfigs.RemoteLogStorageManagerClassName;
        string? storageClass = configuration.Get(storageKey);
        if (hasUrl || storageClass == AivenKeys.PluginClass)
        {
            return null;
        }

        return storageClass is null
            ? $"{TieredStorageConfigs.RemoteLogStorageSystemEnable.Name} is true, but {TieredStorageConfigs.RemoteStorageUrl.Name} names no store"
            : $"{storageKey.Name} is {storageClass}; Barnabas loads no Java classes, and knows only the objects of {AivenKeys.PluginClass}";
    }
}
