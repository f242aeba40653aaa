namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>Encrypts the passwords among the dynamic settings of brokers, because others can read ZooKeeper. Other values pass unchanged.</summary>
internal interface IPasswordEncoder
{
    string Encode(string key, string value);

    /// <summary>A password that was encrypted with another secret stays encrypted, and <see cref="Encode"/> leaves it unchanged.</summary>
    string Decode(string key, string stored);
}
