import { JanuaError, verifyWebhook } from '@janua/sdk';

export async function POST(request: Request) {
  try {
    const event = await verifyWebhook(await request.blob(), request.headers, process.env.JANUA_WEBHOOK_SECRET!);
    console.log('Received', event.type);
    return new Response(null, { status: 204 });
  } catch (error) {
    if (error instanceof JanuaError) return new Response(error.message, { status: 400 });
    throw error;
  }
}
