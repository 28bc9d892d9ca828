using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Secrets;

/// <summary>Reads the values of a deploy's secrets and configs from its bundle.</summary>
internal sealed class ComposeBundleSecretReader(DataKeyCipher cipher)
{
    /// <summary>The limit is the same as in Swarm. Larger files belong in an image or a volume.</summary>
    private const int MaxSecretBytes = 500 * 1024;
    private const int MaxConfigBytes = 1000 * 1024;

    /// <param name="problems">Gets one sentence for each value that is missing or too large.</param>
    public IReadOnlyList<EncryptedSecretValue> Read(StackSpec stack, Bundle bundle, List<string> problems)
    {
        var pendingValues = new List<EncryptedSecretValue>();
        foreach (
            var secret in stack.Secrets.Where(s =>
                s is { External: false, Driver: null } && SecretVersionSelector.IsUsed(stack, SecretKind.Secret, s.Name)
            )
        )
            Add(
                SecretKind.Secret,
                secret.Name,
                ReadValue(secret.File, secret.Environment, content: null),
                secret.Labels
            );
        foreach (
            var config in stack.Configs.Where(c =>
                !c.External && SecretVersionSelector.IsUsed(stack, SecretKind.Config, c.Name)
            )
        )
            Add(
                SecretKind.Config,
                config.Name,
                ReadValue(config.File, config.Environment, config.Content),
                config.Labels
            );
        return pendingValues;

        void Add(
            SecretKind kind,
            string name,
            (byte[]? Value, string Source) found,
            IReadOnlyDictionary<string, string> labels
        )
        {
            var noun = SecretKindNames.Format(kind);
            if (found.Value is null)
                problems.Add($"The value of {noun} {name} is missing: {found.Source}.");
            else if (ValidateSize(kind, name, found.Value) is { } problem)
                problems.Add(problem);
            else
                pendingValues.Add(Encrypt(kind, name, found.Value) with { Labels = labels });
        }

        (byte[]?, string) ReadValue(string? file, string? variable, string? content)
        {
            if (content is not null)
                return (Encoding.UTF8.GetBytes(content), "");
            if (variable is not null)
                return (
                    bundle.Variables.TryGetValue(variable, out var value) ? Encoding.UTF8.GetBytes(value) : null,
                    $"the environment variable {variable} is not set"
                );
            return (FindFile(bundle, file)?.GetBytes(), $"the file {file} was not uploaded");
        }
    }

    /// <returns>An error message; null when the value is small enough.</returns>
    public static string? ValidateSize(SecretKind kind, string name, byte[] value) =>
        (kind == SecretKind.Config ? MaxConfigBytes : MaxSecretBytes) is var limit && value.Length > limit
            ? $"The {SecretKindNames.Format(kind)} {name} has {value.Length} bytes; the limit is {limit}. Put large files into an image or a volume."
            : null;

    public EncryptedSecretValue Encrypt(SecretKind kind, string name, byte[] value) =>
        new(kind, name, cipher.Seal(value), cipher.ComputeFingerprint(value));

    // Compose files may write nginx.conf as ./nginx.conf.
    private static BundleFile? FindFile(Bundle bundle, string? path)
    {
        return bundle.Files.FirstOrDefault(f => TrimDotPrefix(f.Path) == TrimDotPrefix(path));

        static string? TrimDotPrefix(string? path) =>
            path?.StartsWith("./", StringComparison.Ordinal) is true ? path[2..] : path;
    }
}
