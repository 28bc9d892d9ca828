using System.Security.Cryptography;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Observe.Monitoring;

/// <summary>
/// Stores what the monitor stack refers to as external, so that its files hold no secret: Prometheus's token, the
/// cluster CA, and Grafana's password.
/// </summary>
internal sealed class MonitorCredentials(CommandContext context)
{
    private const string TokenSecret = "monitor_token";
    private const string PasswordSecret = "monitor_grafana_password";
    private const string CaConfig = "monitor_ca";

    /// <summary>The longest that the API allows.</summary>
    private static readonly TimeSpan TokenLifetime = TimeSpan.FromDays(730);

    /// <summary>Safe to repeat. It renews a token that has less than half of its lifetime left.</summary>
    public async Task EnsureAsync(string caCertificate, CancellationToken ct)
    {
        var api = context.Api;
        var secrets = await api.CallAsync(SecretApi.List(SecretKind.Secret), ct);
        var configs = await api.CallAsync(SecretApi.List(SecretKind.Config), ct);
        ThrowIfTaken("secret", secrets.Items.Where(secret => secret.Name is TokenSecret or PasswordSecret));
        ThrowIfTaken("config", configs.Items.Where(config => config.Name is CaConfig));
        var credentials = await api.CallAsync(UserApi.ListCredentials, ct);

        // The label ties the secret to its token, which may have been revoked.
        var stored = secrets
            .Items.FirstOrDefault(secret => secret.Name == TokenSecret)
            ?.Labels.GetValueOrDefault("credential");
        if (
            !credentials.Items.Any(c =>
                $"{c.Id}" == stored && c.ExpiresAt - context.Time.GetUtcNow() > TokenLifetime / 2
            )
        )
            await CreateTokenAsync(ct);
        await StoreAsync(SecretKind.Config, CaConfig, caCertificate, labels: null, ct);
        if (secrets.Items.Any(secret => secret.Name == PasswordSecret))
        {
            context.Printer.WriteLine("Grafana keeps its password.");
            return;
        }

        var password = RandomNumberGenerator.GetHexString(32, lowercase: true);
        await StoreAsync(SecretKind.Secret, PasswordSecret, password, labels: null, ct);
        context.Printer.WriteLine($"The password of Grafana's user admin is shown only once: {password}");
        context.Printer.Flush();
    }

    private static void ThrowIfTaken(string kind, IEnumerable<SecretItem> items)
    {
        if (items.FirstOrDefault(item => item.Stack is not (null or MonitorStatus.Stack)) is { } taken)
            throw new CliException(
                ExitCode.Conflict,
                $"The {kind} {taken.Name} belongs to stack {taken.Stack}, whose deployers could read and change it.",
                $"Remove it from that stack, run 'gantry {kind} rm {taken.Name}', and try again."
            );
    }

    private async Task CreateTokenAsync(CancellationToken ct)
    {
        RoleGrant[] roles = [new(Role.Viewer)];
        await context.Api.SendAsync(UserApi.Put.Bind(MonitorStatus.User, new PutUserRequest(roles)), ct);
        var request = new CreateCredentialRequest(
            CredentialKind.Token,
            "prometheus",
            MonitorStatus.User,
            roles,
            (int)TokenLifetime.TotalSeconds
        );
        var token = await context.Api.CallAsync(UserApi.CreateCredential.Bind(request), ct);
        await StoreAsync(
            SecretKind.Secret,
            TokenSecret,
            token.Text,
            new() { ["credential"] = $"{token.Credential.Id}" },
            ct
        );
    }

    private Task StoreAsync(
        SecretKind kind,
        string name,
        string value,
        Dictionary<string, string>? labels,
        CancellationToken ct
    ) =>
        context.Api.SendAsync(
            SecretApi.Put(kind).Bind(name, new PutSecretRequest(Encoding.UTF8.GetBytes(value), labels)),
            ct
        );
}
