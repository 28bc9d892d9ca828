using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.Store;
using OtpNet;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Sets up and checks one-time passwords. Each is accepted once, from one time step before to one after its own.</summary>
internal sealed class TotpOperations(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    /// <summary>Does nothing for a user without one-time passwords.</summary>
    /// <exception cref="ApiProblemException">The one-time password is missing, wrong or used.</exception>
    public async Task VerifyAsync(string name, string? otp, CancellationToken ct)
    {
        if (store.Current.FindUser(name)?.TotpSecret is null)
            return;
        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindUser(name) is { TotpSecret: { } secret } user)
                    tx.Put(Consume(user, cipher.Open([.. secret]), otp ?? throw ApiProblemFactory.CreateOtpRequired()));
            },
            ct
        );
    }

    /// <exception cref="ApiProblemException">They are already on or off, or the request is wrong.</exception>
    public ValueTask<User> ChangeAsync(TotpRequest request, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                var user = tx.State.FindUser(call.Actor.Name)
                    ?? throw ApiProblemFactory.CreateFullNameNotFound("user", call.Actor.Name);
                var next = request.Secret is { } secret
                    ? Enable(user, secret, request.Otp)
                    : Disable(user, request.Otp);
                tx.Put(next);
                var message =
                    $"{call.Actor} turned their one-time passwords {(next.TotpSecret is null ? "off" : "on")}.";
                tx.AddEvent(call.Actor.CreateEvent(time.GetUtcNow(), EventType.UserUpdated, message));
                return next;
            },
            call.IsDryRun,
            ct
        );

    private User Enable(User user, string text, string otp)
    {
        if (user.TotpSecret is not null)
            throw ApiProblemFactory.CreateConflict(
                "One-time passwords are already on. To use another authenticator, turn them off first."
            );
        if (!TotpRequest.IsSecret(text))
            throw ApiProblemFactory.CreateRefused("The secret must be 32 characters of base32.");
        var secret = Base32Encoding.ToBytes(text);
        return Consume(user with { TotpStep = 0 }, secret, otp) with { TotpSecret = cipher.Seal(secret) };
    }

    private User Disable(User user, string otp) =>
        user.TotpSecret is { } secret
            ? Consume(user, cipher.Open([.. secret]), otp) with
            {
                TotpSecret = null,
            }
            : throw ApiProblemFactory.CreateRefused("One-time passwords are already off.");

    private User Consume(User user, byte[] secret, string otp) =>
        new Totp(secret).VerifyTotp(
            time.GetUtcNow().UtcDateTime,
            otp.Trim(),
            out var step,
            VerificationWindow.RfcSpecifiedNetworkDelay
        )
        && step > user.TotpStep
            ? user with
            {
                TotpStep = step,
            }
            : throw ApiProblemFactory.CreateWrongPassword(
                "Wrong or used one-time password. Wait for the next one, and check the clock of your authenticator."
            );
}
