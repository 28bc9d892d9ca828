using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Cli.Client;
using Gantry.Model.Users;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>A webhook over TLS, where the memory for senders without credentials is limited to less than GitHub may send.</summary>
public sealed class LargeWebhookTests(SharedServer shared) : IClassFixture<SharedServer>
{
    [Fact]
    public async Task The_signature_of_the_largest_delivery_is_accepted()
    {
        var ct = TestContext.Current.CancellationToken;
        var server = shared.Process;
        var admin = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };
        (await admin.RunAsync(ct, "user", "create", "hook", "--role", "deployer", "--no-password")).ExpectSuccess();
        var text = (await admin.RunAsync(ct, "key", "create", "hook", "--user", "hook")).ExpectSuccess().Output.Trim();
        Assert.True(EncodedCredential.TryParse(text, out var key));
        var body = new byte[25_000_000];
        using var content = new ByteArrayContent(body);
        var signature = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.ASCII.GetBytes(text), body));
        content.Headers.Add("X-Hub-Signature-256", $"sha256={signature}");
        using var handler = SecureClient.Trusting(
            new CliContextFile(server.ConfigPath).Load().Contexts[0].CertificateAuthority!
        );
        using var http = new HttpClient(handler);

        using var response = await http.PostAsync(
            new Uri(server.Https, $"/v1/stacks/none/redeploy?key={key.Id}"),
            content,
            ct
        );

        // Only a sender who is let in learns that there is no such stack.
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }
}
