using System.Text;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Wire;
using Gantry.Worker.Ingress;

namespace Gantry.UnitTests.Worker.Ingress;

/// <summary>Tests that keys and passwords are fetched once, and again when they change.</summary>
public sealed class IngressSecretResolverTests
{
    private readonly List<string> _requested = [];
    private string? _rejection;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_secret_is_fetched_once_unless_it_is_recreated_with_the_same_name_and_version()
    {
        var secrets = new IngressSecretResolver(FetchAsync);
        var config = IngressConfig.None with
        {
            Certificates = [new IngressCertificate("a", 1, ["a.test"]) { Fingerprint = "x" }],
            Passwords = [new IngressBasicAuthSecret("users", 3)],
        };

        var (complete, missing) = await secrets.CompleteAsync(config, Ct);
        await secrets.CompleteAsync(config, Ct);
        await secrets.CompleteAsync(
            config with
            {
                Certificates = [config.Certificates[0] with { Fingerprint = "y" }],
            },
            Ct
        );

        Assert.Equal(
            ("Certificate a 1", "Secret users 3", null),
            (complete.Certificates[0].Pem, complete.Passwords[0].Text, missing)
        );
        Assert.Equal(["Certificate a 1", "Secret users 3", "Certificate a 1"], _requested);
    }

    [Fact]
    public async Task A_secret_that_the_manager_refuses_is_reported_and_requested_again()
    {
        var secrets = new IngressSecretResolver(FetchAsync);
        var config = IngressConfig.None with { Passwords = [new IngressBasicAuthSecret("users", 3)] };
        _rejection = "The secrets are locked.";

        var (without, missing) = await secrets.CompleteAsync(config, Ct);
        _rejection = null;
        var (with, nothing) = await secrets.CompleteAsync(config, Ct);

        Assert.Null(without.Passwords[0].Text);
        Assert.Matches("users.*The secrets are locked", missing);
        Wording.Check(missing);
        Assert.Equal(("Secret users 3", null), (with.Passwords[0].Text, nothing));
    }

    private Task<SecretValue?> FetchAsync(SecretKind kind, string name, int version, CancellationToken ct)
    {
        if (_rejection is not null)
            throw new WorkerConnectionException(_rejection);
        _requested.Add($"{kind} {name} {version}");
        return Task.FromResult<SecretValue?>(new SecretValue(Encoding.UTF8.GetBytes(_requested[^1])));
    }
}
