using Gantry.Host.Processes;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Certificates;

namespace Gantry.UnitTests.Manager.Features.Apps.Ingress;

/// <summary>The forms of lego 5, as its documentation and source give them. DnsChallengeTests runs lego 4.</summary>
public sealed class LegoProgramTests
{
    private static readonly LegoProgram Five = new("lego", IsVersion5: true);
    private static readonly AcmeSettings Acme = new(new Uri("https://ca.test:14000/dir"));

    [Theory]
    [InlineData("lego version 4.9.1 linux/amd64", null)]
    [InlineData("lego version 4.35.2 linux/amd64", false)]
    [InlineData("lego version dev linux/amd64", false)]
    [InlineData("lego version 5.0.0 linux/arm64", true)]
    [InlineData("lego version v5.3.1+dev-detach linux/amd64", true)]
    [InlineData("lego version 6.0.0 linux/amd64", null)]
    [InlineData("", null)]
    public void Versions_4_19_to_5_are_supported(string output, bool? isVersion5) =>
        Assert.Equal(isVersion5, LegoProgram.FromVersion("lego", output)?.IsVersion5);

    [Fact]
    public void The_options_of_version_5_follow_its_command()
    {
        var settings = new DnsProviderSettings("cloudflare") { Delay = TimeSpan.FromMinutes(2) };

        Assert.Equal(
            "--log.format=json run --path=work --csr=request.pem --accept-tos --server=https://ca.test:14000/dir --dns=cloudflare --dns.propagation.wait=120s",
            string.Join(' ', Five.ListArguments(Acme, settings, "work", "request.pem"))
        );
    }

    [Fact]
    public void Version_5_gets_the_key_beside_a_description_of_the_account() =>
        Assert.Equal(
            [
                "accounts/ca.test_14000/noemail@example.com/noemail@example.com.key",
                "accounts/ca.test_14000/noemail@example.com/account.json",
            ],
            Five.ListAccountFiles(Acme, "key").Keys
        );

    [Fact]
    public void The_error_of_version_5_is_read_from_its_log()
    {
        const string Log = """
            {"level":"INFO","msg":"Obtaining bundled SAN certificate."}
            output of a hook
            {"level":"ERROR","msg":"Error","error":"obtain certificate:\nbad authentication"}
            """;

        Assert.Equal("obtain certificate: bad authentication", Five.ReadError(new ProcessResult(1, Log, "")));
    }
}
