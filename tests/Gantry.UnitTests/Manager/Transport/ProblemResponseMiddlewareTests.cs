using System.IO.Pipelines;
using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Transport;

public sealed class ProblemResponseMiddlewareTests
{
    [Theory]
    [InlineData(true, 499)]
    [InlineData(false, 500)]
    public async Task A_reset_request_is_no_internal_error_even_before_its_token_is_cancelled(bool isReset, int status)
    {
        var (http, body, failure) = (new DefaultHttpContext(), new Pipe(), new IOException());
        http.Features.Set<IRequestBodyPipeFeature>(new BodyFeature(body.Reader));
        await body.Writer.CompleteAsync(isReset ? failure : null);

        await new ProblemResponseMiddleware(NullLogger<ProblemResponseMiddleware>.Instance).InvokeAsync(http, _ =>
            throw failure
        );

        Assert.Equal(status, http.Response.StatusCode);
    }

    private sealed record BodyFeature(PipeReader Reader) : IRequestBodyPipeFeature;
}
