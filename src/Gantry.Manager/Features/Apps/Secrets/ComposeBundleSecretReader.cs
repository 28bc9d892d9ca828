using System.Text;
using Gantry.Compose;
using Gantry.Compose.Values;
using Gantry.Manager.Crypto;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Reads the values of a deploy's secrets and configs from its bundle.</summary>
internal sealed class ComposeBundleSecretReader(DataKeyCipher cipher, SopsDecryptor sops)
{
    /// <summary>The limit is the same as in Swarm. Larger files belong in an image or a volume.</summary>
    private const int MaxSecretBytes = 500 * 1024;
    private const int MaxConfigBytes = 1000 * 1024;

    /// <param name="problems">Gets one sentence for each value that is missing, unusable or too large.</param>
    /// <exception cref="Transport.ApiProblemException">A file cannot be decrypted.</exception>
    public async Task<IReadOnlyList<EncryptedSecretValue>> ReadAsync(
        StackSpec stack,
        Bundle bundle,
        List<string> problems,
        CancellationToken ct
    )
    {
        var decrypted = new Dictionary<BundleFile, byte[]>();
        var pendingValues = Generate(stack).ToList();
        foreach (var secret in GetOwnSecrets(stack).Where(secret => !secret.IsStored))
        {
            if (await ReadSecretAsync(secret) is not { } found)
                continue;
            if (Validate(secret, found.Value) is { } unusable)
                problems.Add(unusable);
            Add(SecretKind.Secret, secret.Name, found, secret.Labels);
        }

        foreach (
            var config in stack.Configs.Where(c =>
                !c.External && SecretVersionSelector.IsUsed(stack, SecretKind.Config, c.Name)
            )
        )
            Add(
                SecretKind.Config,
                config.Name,
                ReadValue(bundle, config.File, config.Environment, config.Content),
                config.Labels
            );
        problems.AddRange(FindEncryptedConfigs(stack, bundle));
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
                pendingValues.Add(Encrypt(cipher, kind, name, found.Value) with { Labels = labels });
        }

        async Task<(byte[]? Value, string Source)?> ReadSecretAsync(SecretSpec secret)
        {
            if (FindFile(bundle, secret.File) is not { } file)
                return ReadValue(bundle, secret.File, secret.Environment, content: null);
            if (!decrypted.TryGetValue(file, out var content))
                content = decrypted[file] = await sops.DecryptAsync(stack.Name, file, ct);
            var value = secret.Variable is { } name
                ? SecretValueChecks.ReadVariable(file, content, name, problems)
                : content;
            return value is null ? null : (value, "");
        }
    }

    /// <inheritdoc cref="Model.Api.ApiProblem.MissingFiles"/>
    public static List<string> ListMissingFiles(StackSpec stack, Bundle bundle)
    {
        var secrets = GetOwnSecrets(stack)
            .Where(secret => !secret.IsStored)
            .Select(secret => (secret.File, secret.Environment));
        var configs = stack
            .Configs.Where(config =>
                config is { External: false, Content: null }
                && SecretVersionSelector.IsUsed(stack, SecretKind.Config, config.Name)
            )
            .Select(config => (config.File, config.Environment));
        return
        [
            .. secrets
                .Concat(configs)
                .Where(source => ReadValue(bundle, source.File, source.Environment, content: null) is (null, _))
                .Select(source => source.File is { } file ? PathNormalizer.Clean(file) : ".env")
                .Distinct(),
        ];
    }

    private IEnumerable<EncryptedSecretValue> Generate(StackSpec stack) =>
        from secret in GetOwnSecrets(stack)
        where secret.GeneratedLength is not null
        let value = SecretGenerator.Generate(secret.GeneratedLength!.Value)
        select Encrypt(cipher, SecretKind.Secret, secret.Name, value) with
        {
            Labels = secret.Labels,
            IsInitial = true,
        };

    private static IEnumerable<SecretSpec> GetOwnSecrets(StackSpec stack) =>
        stack.Secrets.Where(s =>
            s is { External: false, Driver: null } && SecretVersionSelector.IsUsed(stack, SecretKind.Secret, s.Name)
        );

    private static string? Validate(SecretSpec secret, byte[]? value) =>
        secret.IsUnchecked || value is null ? null : SecretValueChecks.Validate(secret.Name, value);

    /// <returns>An error message; null when the value is small enough.</returns>
    public static string? ValidateSize(SecretKind kind, string name, byte[] value) =>
        (kind == SecretKind.Config ? MaxConfigBytes : MaxSecretBytes) is var limit && value.Length > limit
            ? $"The {SecretKindNames.Format(kind)} {name} has {value.Length} bytes; the limit is {limit}. Put large files into an image or a volume."
            : null;

    public static EncryptedSecretValue Encrypt(DataKeyCipher cipher, SecretKind kind, string name, byte[] value) =>
        new(kind, name, cipher.Seal(value), cipher.ComputeFingerprint(value));

    private static IEnumerable<string> FindEncryptedConfigs(StackSpec stack, Bundle bundle) =>
        from config in stack.Configs
        where FindFile(bundle, config.File) is { } file && SopsFile.FindFormat(file) is not null
        select $"The config {config.Name} is encrypted with SOPS, but viewers can read configs. Declare it as a secret.";

    private static (byte[]?, string) ReadValue(Bundle bundle, string? file, string? variable, string? content)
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

    private static BundleFile? FindFile(Bundle bundle, string? path) =>
        path is null
            ? null
            : bundle.Files.FirstOrDefault(f => PathNormalizer.Clean(f.Path) == PathNormalizer.Clean(path));
}
